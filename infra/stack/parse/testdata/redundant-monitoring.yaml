config:
  weir:cluster:
    machines:
      - {name: a, address: 10.0.0.1}
      - {name: b, address: 10.0.0.2}
      - {name: c, address: 10.0.0.3}
    ssh: {agent: true, insecureIgnoreHostKey: true}
    kafka: {version: 4.4.0, mode: kraft}
    monitoring: {machines: [c, a], watchdog: true, alertmanager: "10.0.0.8:9093,10.0.0.9:9093"}
