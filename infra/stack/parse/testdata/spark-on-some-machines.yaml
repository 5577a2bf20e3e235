config:
  weir:cluster:
    machines:
      - {name: a, address: 10.0.0.1}
      - {name: b, address: 10.0.0.2}
      - {name: c, address: 10.0.0.3}
    ssh: {agent: true, insecureIgnoreHostKey: true}
    kafka: {mode: kraft, version: 4.4.0}
    spark: {master: b, workers: [a, c], cores: 2, memory: 2g, config: {spark.worker.ui.port: 8091, spark.sql.shuffle.partitions: 6}}
