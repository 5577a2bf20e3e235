config:
  weir:cluster:
    machines: [{name: a, address: 10.0.0.1}, {name: b, address: 10.0.0.2}, {name: c, address: 10.0.0.3}, {name: d, address: 10.0.0.4}]
    ssh: {agent: true, insecureIgnoreHostKey: true}
    kafka: {mode: kraft, version: 4.4.0, brokers: {a: 0, b: 1, c: 2}, controllers: {b: 3001, c: 3002, d: 3003}, tls: {}, security: {port: 9196}}
    topics: [{name: t}]
