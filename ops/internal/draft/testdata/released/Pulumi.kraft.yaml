# What stack kraft should be. Edit it, then: bin/ops preview --stack kraft
config:
  weir:cluster:
    machines:
      - {name: weir-1, address: 172.30.75.11, container: true}
      - {name: weir-2, address: 172.30.75.12, container: true}
      - {name: weir-3, address: 172.30.75.13, container: true}
    containers: {subnet: 172.30.75.0/24}
    # The brokers keep the cluster's metadata themselves. Small, and quick to start: leave
    # jvmOptions out to measure throughput.
    kafka: {mode: kraft, version: 4.4.0, heap: 512m, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"}
    topics:
      - {name: user-behavior-topic, partitions: 3}
    jobs:
      - {name: producer, kind: producer, machine: weir-1, topic: user-behavior-topic}
      - {name: popularity, kind: popularity, machine: weir-2, topic: user-behavior-topic}
