config:
  weir:cluster:
    machines:
      - {name: a, address: 10.0.0.1}
    ssh: {agent: true, insecureIgnoreHostKey: true}
    kafka: {mode: kraft, version: 4.4.0, dataDir: /data/kafka}
    backups:
      - {name: Main, topics: ["*"], to: backups, keep: 30s, machine: b}
      - {name: one, to: /data, accessKeyId: id, interval: 2h}
      - {name: one, topics: [t], to: /etc/backup}
      - {name: two, topics: [t], to: "s3://id:password@other"}
      - {name: three, topics: [t], to: "s3://bucket/a?endpoint=host:9000&disableSSL=true"}
      - {name: four, topics: [t], to: "s3://bucket/b", accessKeyId: id}
      - {name: five, topics: [t], to: "s3://bucket/b/c", accessKeyId: id}
      - {name: six, topics: [t], exclude: ["*-x"], to: "s3://bucket/d", accessKeyId: id, instanceRole: true}
      - {name: seven, topics: [t], to: /seven, instanceRole: true, encryptionKeys: [none, WEIR-BACKUP-KEY-0, none]}
