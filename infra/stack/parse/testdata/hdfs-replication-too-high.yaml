config:
  weir:cluster:
    machines:
      - {name: a, address: 10.0.0.1}
      - {name: b, address: 10.0.0.2}
    ssh: {agent: true, insecureIgnoreHostKey: true}
    hdfs:
      replication: 3
      dataDirs: [/srv/hdfs, /srv/hdfs/more]
