# Configuration of stack local. After editing it, run `ops preview --stack local`
config:
  weir:cluster:
    machines:
      - {name: weir-1, address: 172.30.77.11, container: true}
      - {name: weir-2, address: 172.30.77.12, container: true}
      - {name: weir-3, address: 172.30.77.13, container: true}
    hideInventory: true
    # Tuned for low memory use and fast startup. Remove jvmOptions before benchmarking.
    zookeeper: {heap: 256m, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-3.9.2.jsa"}
    kafka:
      heap: 512m
      config: {log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3, transaction.state.log.num.partitions: 3}
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-3.9.2.jsa"
    monitoring: {machines: [weir-1, weir-2], bind: address, watchdog: true}
    topics:
      - {name: user-behavior-topic, partitions: 3, replicationFactor: 3}
    jobs:
      - {name: producer, kind: producer, machine: weir-1, topic: user-behavior-topic}
      - {name: popularity, kind: popularity, machine: weir-2, topic: user-behavior-topic, http: {}}
