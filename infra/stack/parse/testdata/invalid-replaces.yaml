config:
  weir:cluster:
    machines:
      - {name: a, address: 10.0.0.1, replaces: Old Machine}
      - {name: b, address: 10.0.0.2, replaces: a}
      - {name: c, address: 10.0.0.3, replaces: lost}
    ssh: {agent: true, knownHosts: known_hosts}
    zookeeper: {}
    kafka: {}
