config:
  weir:cluster:
    machines:
      - {name: a, address: 172.30.77.11, container: true}
      - {name: b, address: 172.30.77.12, container: true, rack: north 1}
      - {name: c, address: 172.30.77.13, container: true, rack: south}
    zookeeper:
    kafka: {brokers: {b: 1, c: 2, a: 3}, dataDirs: [/disk1/kafka, /disk1/kafka]}
