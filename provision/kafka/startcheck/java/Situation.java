/** What the other nodes are doing, as far as it affects the bounded wait. */
enum Situation {
  /** ZooKeeper or the controller quorum is down, so no broker can serve, whether or not this one starts. */
  UNREACHABLE,
  /** The running voters are no majority without this node. No broker loads its logs without a quorum. */
  NEEDS_THIS_VOTER,
  /** The broker of a running voter is loading its logs. */
  PEER_LOADING,
  /** Another broker neither serves nor is known to wait, so it may be loading its logs. */
  PEER_SILENT,
  /** Another waiting broker is missing fewer records, and starts first. */
  BEHIND_WAITER,
  /** The brokers are waiting for each other, and this one is missing the fewest records. */
  FIRST_WAITER,
  /** No other broker is loading its logs. */
  IDLE
}
