config:
  weir:cluster:
    machines:
      - {name: a, address: 10.0.0.1}
    ssh: {agent: true, insecureIgnoreHostKey: true}
    spark: {master: b, workers: [a, c], cores: -1, memory: 1024, config: {spark.master.rest.enabled: true}}
