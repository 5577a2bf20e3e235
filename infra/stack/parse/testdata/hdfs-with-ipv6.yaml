config:
  weir:cluster:
    machines:
      - {name: a, address: "fd00::11", sshAddress: 10.0.0.1}
      - {name: b, address: 10.0.0.2}
      - {name: c, address: "fd00::13"}
    ssh: {agent: true, insecureIgnoreHostKey: true}
    kafka: {mode: kraft, version: 4.4.0}
    hdfs: {dataNodes: [b, c]}
