config:
  weir:cluster:
    machines:
      - {name: b, address: 10.0.0.2}
      - {name: a, address: 10.0.0.1}
      - {name: c, address: 10.0.0.3}
    ssh: {agent: true, insecureIgnoreHostKey: true}
    hdfs: {}
