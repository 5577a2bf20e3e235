config:
  weir:cluster:
    machines:
      - {name: a, address: 10.0.0.1}
      - {name: b, address: 172.30.77.12, container: true}
    ssh: {privateKeyFile: key, insecureIgnoreHostKey: true}
    zookeeper: {}
    kafka: {}
    topics: [{name: t}, {name: u}, {name: v}, {name: w}, {name: x}, {name: y}]
    jobs:
      - {name: producer, kind: producer, machine: a, topic: t, http: {}}
      - {name: nobody-chose, kind: popularity, machine: a, topic: t, http: {}}
      - {name: unknown, kind: popularity, machine: a, topic: u, http: {port: 9481, access: friends}}
      - {name: for-root, kind: popularity, machine: a, topic: v, http: {port: 80, access: public}}
      - {name: the-brokers, kind: popularity, machine: a, topic: w, http: {port: 9092, access: token}}
      - {name: container, kind: popularity, machine: b, topic: x, http: {}}
      - {name: beside-it, kind: popularity, machine: b, topic: y, http: {}}
