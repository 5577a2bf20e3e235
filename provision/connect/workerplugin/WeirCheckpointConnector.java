// Managed by weir.
package org.apache.kafka.connect.mirror;

/** Makes Connect run MirrorCheckpointConnector in the class loader that has WeirReplicationPolicy. */
public class WeirCheckpointConnector extends MirrorCheckpointConnector {
}
