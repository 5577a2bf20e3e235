config:
  weir:cluster:
    machines: [{name: a, address: 172.30.77.11, container: true}]
    zookeeper:
    kafka: {version: 4.4.0}
