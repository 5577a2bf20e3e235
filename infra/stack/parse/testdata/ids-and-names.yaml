config:
  weir:cluster:
    machines:
      - {name: weir-1, address: 172.30.77.11, container: true}
      - {name: weir-2, address: 172.30.77.12, container: true}
    zookeeper: {members: {weir-1: 1, weir-2: 1, weri-2: 300}, clientPort: 9092, dataDir: data, config: {clientPort: 1, server.1: x, a: "1\n2"}}
    kafka: {version: 4.9.0, brokers: {weir-1: 0, weir-2: -1, moon: 2}, heap: 1 Gb, dataDir: /, config: {broker.id: 4, num.io.threads: 8}}
    topics:
      - {name: a.b, partitions: 20000}
      - {name: a_b, replicationFactor: 4}
      - {name: __mine}
      - {name: "no spaces"}
      - {name: a.b.popularity}
    jobs:
      - {name: p, kind: producer, machine: weir-3, topic: a.c}
      - {name: p, kind: consumer, machine: weir-1, topic: a.b}
      - {name: q, kind: popularity, machine: weir-1, topic: a.b, interval: 2h}
      - {name: r, kind: popularity, machine: weir-1, topic: a.b}
