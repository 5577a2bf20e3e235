config:
  weir:cluster:
    machines: [{name: a, address: 10.0.0.1}]
    ssh: {privateKeyFile: key, insecureIgnoreHostKey: true}
    kafka: {mode: kraft, version: 4.4.0, tls: {}}
    topics: [{name: t}, {name: u}]
    jobs:
      - {name: clients, kind: popularity, machine: a, topic: t, http: {port: 9094, access: token}}
      - {name: brokers, kind: popularity, machine: a, topic: u, http: {port: 9091, access: token}}
