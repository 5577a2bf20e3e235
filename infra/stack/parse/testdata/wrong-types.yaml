config:
  weir:cluster:
    name: 7
    machines:
      - {name: a, address: 10.0.0.1, port: ssh, container: perhaps}
      - b
    ssh: [root]
    zookeeper: {members: {a: one}, config: {tickTime: [2000]}}
    kafka: {version: 3.9, brokers: {a: 1.5}, heap: 512}
    containers: {memory: lots}
    topics:
      - {name: t, partitions: many, replicationFactor: 99999, config: {retention.ms: 1000, compact: true}}
    jobs:
      - {name: j, kind: producer, machine: a, topic: t, interval: 5}
