config:
  weir:cluster:
    machines:
      - {name: a, address: 172.30.77.11, container: true}
      - {name: b, address: 172.30.77.12, container: true}
      - {name: c, address: 172.30.77.13, container: true}
    kafka:
      mode: kraft
      version: 4.4.0
    topics:
      - {name: fact, partitions: 3}
