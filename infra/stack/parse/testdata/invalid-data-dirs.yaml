config:
  weir:cluster:
    machines: [{name: a, address: 10.0.0.1}]
    ssh: {agent: true, knownHosts: /k}
    zookeeper: {}
    kafka: {configDir: /disk1/kafka, dataDirs: [/disk1/kafka, /disk2/kafka, /disk2/kafka/more]}
