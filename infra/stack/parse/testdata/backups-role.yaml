config:
  weir:cluster:
    machines:
      - {name: a, address: 10.0.0.1}
      - {name: b, address: 10.0.0.2}
    ssh: {agent: true, insecureIgnoreHostKey: true}
    kafka: {mode: kraft, version: 4.4.0}
    backups: # the names have the same default port
      - {name: local, topics: [".*"], exclude: [".*-repartition"], to: /mnt/backups/local}
      - {name: main, topics: [orders], to: "s3://bucket/prod", instanceRole: true}
