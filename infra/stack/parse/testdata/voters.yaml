# Seven brokers, of which three are controllers.
config:
  weir:cluster:
    machines:
      - {name: a, address: 10.0.0.19}
      - {name: b, address: 10.0.0.18}
      - {name: c, address: 10.0.0.17}
      - {name: d, address: 10.0.0.16}
      - {name: e, address: 10.0.0.15}
      - {name: f, address: 10.0.0.14}
      - {name: g, address: 10.0.0.13}
    ssh: {agent: true, insecureIgnoreHostKey: true}
    kafka:
      mode: kraft
      version: 4.4.0
      voters: [b, d, g]
