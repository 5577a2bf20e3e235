config:
  weir:cluster:
    machines:
      - {name: a, address: 10.0.0.1}
    ssh: {agent: true, insecureIgnoreHostKey: true}
    zookeeper: {}
    kafka: {}
    monitoring: {prometheus: b, retention: 15, interval: 1h, alertmanager: 10.0.0.9, alerts: {BrokerDown: soon, Broker: 5m}}
    topics: [{name: t}]
    jobs: [{name: exporter, kind: producer, topic: t}]
