config:
  weir:cluster:
    machines:
      - {name: a, address: 10.0.0.1}
      - {name: b, address: 10.0.0.2}
      - {name: c, address: 10.0.0.3}
    ssh: {agent: true, insecureIgnoreHostKey: true}
    zookeeper: {}
    kafka: {}
    monitoring: {prometheus: none, alerts: {BrokerDown: 10m}}
