# Seven brokers, one of them beside a controller, and two machines with a controller alone.
config:
  weir:cluster:
    machines:
      - {name: a, address: 10.0.0.1}
      - {name: b, address: 10.0.0.2}
      - {name: c, address: 10.0.0.3}
      - {name: d, address: 10.0.0.4}
      - {name: e, address: 10.0.0.5}
      - {name: f, address: 10.0.0.6}
      - {name: g, address: 10.0.0.7}
      - {name: h, address: 10.0.0.8}
      - {name: i, address: 10.0.0.9}
    ssh: {agent: true, insecureIgnoreHostKey: true}
    kafka:
      mode: kraft
      version: 4.4.0
      brokers: {a: 1, b: 2, c: 3, d: 4, e: 5, f: 6, g: 7}
      controllers: {g: 3007, h: 3008, i: 3009}
