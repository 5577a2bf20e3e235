# The value of weir:cluster for TestKeys_ReachTheProvider. It needs every section, but only the required keys.
machines:
  - {name: a, address: 10.0.0.1}
  - {name: b, address: 10.0.0.2}
  - {name: c, address: 10.0.0.3}
ssh: {agent: true, insecureIgnoreHostKey: true}
kafka:
  mode: kraft
  version: 4.4.0
  controllers: {a: 101}
  tls: {}
  security:
    oauth: {issuer: "https://login.example.org", jwksUrl: "https://login.example.org/keys", audience: kafka}
  externalListeners: [{name: EXTERNAL, port: 9192, advertised: "{machine}.example.org"}]
  overrides: [{machines: [a], heap: 2g}]
  plugins: [{name: quotas, archive: "https://example.org/quotas.jar", sha256: abababababababababababababababababababababababababababababababab}]
hdfs: {}
spark: {}
monitoring: {}
connect:
  connectors: [{name: files, class: example.FileSource}]
  mirrors: [{name: old, from: {bootstrap: "10.0.1.5:9092"}, topics: [orders]}]
backups: [{name: main, topics: [t], to: /mnt/backups}]
topics: [{name: t}]
users:
  shop: {acls: [{allow: [Read], topics: [t]}]}
jobs:
  - {name: counter, kind: popularity, machine: a, topic: t, http: {access: public}}
  - {name: own, kind: spark, machine: a, jar: job.jar}
---
machines:
  - {name: a, address: 10.0.0.1}
  - {name: b, address: 10.0.0.2}
ssh: {agent: true, insecureIgnoreHostKey: true, jump: {address: gate.example.org}}
zookeeper: {}
kafka:
  release: {archive: "https://example.org/kafka.tgz", sha256: abababababababababababababababababababababababababababababababab}
---
machines:
  - {name: a, address: 10.9.0.11, container: true}
  - {name: b, address: 10.9.0.12, container: true}
containers: {subnet: 10.9.0.0/24}
kafka:
  mode: kraft
  version: 4.4.0
  listeners: [{name: INTERNAL, port: 9092, protocol: PLAINTEXT}, {name: CONTROLLER, port: 9093, protocol: PLAINTEXT}]
