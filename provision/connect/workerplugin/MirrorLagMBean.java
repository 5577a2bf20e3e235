// Managed by weir.
package org.apache.kafka.connect.mirror;

/** The attributes of weir.mirror:type=mirror,name=NAME, which the supervisor exports. */
public interface MirrorLagMBean {
    /** The number of offsets in the source that have not been copied. */
    long getLagRecords();

    /** The time since the oldest of these offsets was first observed. Record timestamps are chosen by producers. */
    long getLagSeconds();

    /** The number of selected topics that are not copied, or whose copies have a gap. */
    long getBlockedTopics();

    /** The time since the last complete measurement. */
    long getCheckAgeSeconds();
}
