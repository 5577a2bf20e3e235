config:
  weir:cluster:
    machines:
      - {name: a, address: 172.30.77.11, container: true, rack: north/1}
      - {name: b, address: 172.30.77.12, container: true, rack: north/1}
      - {name: c, address: 172.30.77.13, container: true, rack: "010"}
    zookeeper:
    kafka: {dataDirs: [/disk1/kafka, /disk2/kafka]}
