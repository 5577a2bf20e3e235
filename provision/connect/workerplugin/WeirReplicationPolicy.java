// Managed by weir.
package org.apache.kafka.connect.mirror;

/** Keeps every topic's name. IdentityReplicationPolicy renames the topics whose names end in "heartbeats". */
public class WeirReplicationPolicy extends IdentityReplicationPolicy {
    @Override
    public String formatRemoteTopic(String sourceClusterAlias, String topic) {
        return topic;
    }

    @Override
    public String topicSource(String topic) {
        return super.topicSource("");
    }

    @Override
    public String upstreamTopic(String topic) {
        return topic;
    }
}
