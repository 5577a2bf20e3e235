config:
  weir:cluster:
    machines: [{name: a, address: 10.0.0.1}]
    ssh: {privateKeyFile: key, insecureIgnoreHostKey: true}
    kafka: {mode: kraft, version: 4.4.0, tls: {}, security: {}, externalListeners: [{name: EXTERNAL, port: 9192, advertised: a.example.com}]}
    topics: [{name: t}, {name: u}, {name: v}]
    jobs:
      - {name: sasl, kind: popularity, machine: a, topic: t, http: {port: 9096, access: token}}
      - {name: controller, kind: popularity, machine: a, topic: u, http: {port: 9097, access: token}}
      - {name: external, kind: popularity, machine: a, topic: v, http: {port: 9192, access: token}}
