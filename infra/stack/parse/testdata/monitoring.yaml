config:
  weir:cluster:
    machines:
      - {name: a, address: 10.0.0.1}
      - {name: b, address: 10.0.0.2}
      - {name: c, address: 10.0.0.3}
    ssh: {agent: true, insecureIgnoreHostKey: true}
    kafka: {version: 4.4.0, mode: kraft, controllers: {a: 3001, b: 3002, c: 3003}}
    monitoring: {}
