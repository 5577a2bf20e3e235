config:
  weir:cluster:
    machines: [{name: a, address: 10.0.0.1}]
    ssh: {agent: true, knownHosts: /k}
    zookeeper: {}
    kafka: {dataDirs: ["", /disk2, disk3/kafka], config: {log.dirs: /disk4/kafka}}
