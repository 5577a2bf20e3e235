config:
  weir:cluster:
    machines:
      - {name: a, address: 10.0.0.1}
      - {name: b, address: 10.0.0.2}
    ssh: {agent: true, insecureIgnoreHostKey: true}
    kafka: {mode: kraft, version: 4.4.0}
    spark: {workers: [a], checkpointDir: "s3a://bucket/spark/"}
    topics: [{name: t}]
    jobs:
      - {name: go, kind: popularity, machine: a, topic: t}
      - {name: spark, kind: spark, machine: a, topic: t, cores: 1}
      - {name: own, kind: spark, machine: b, jar: job.jar, class: forum.Own, arguments: [1, "a b"], memory: 1g, config: {spark.sql.shuffle.partitions: 3}}
