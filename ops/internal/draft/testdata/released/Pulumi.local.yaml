# What stack local should be. Edit it, then: bin/ops preview --stack local
config:
  weir:cluster:
    machines:
      - {name: weir-1, address: 172.30.77.11, container: true}
      - {name: weir-2, address: 172.30.77.12, container: true}
      - {name: weir-3, address: 172.30.77.13, container: true}
    # Small, and quick to start. Leave jvmOptions out to measure throughput.
    zookeeper: {heap: 256m, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"}
    kafka: {heap: 512m, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"}
    topics:
      - {name: user-behavior-topic, partitions: 3}
    jobs:
      - {name: producer, kind: producer, machine: weir-1, topic: user-behavior-topic}
      - {name: popularity, kind: popularity, machine: weir-2, topic: user-behavior-topic}
