config:
  weir:cluster:
    machines: [{name: a, address: 10.0.0.1}]
    ssh: {agent: true, insecureIgnoreHostKey: true}
    kafka: {mode: kraft, version: 4.4.0}
    spark: {}
    topics: [{name: t}]
    jobs:
      - {name: stateless, kind: spark, machine: a, topic: t}
      - {name: nameless, kind: spark, machine: a, topic: t, class: forum.Own}
      - {name: flags, kind: spark, machine: a, jar: /srv/own.jar, args: {x: y}}
      - {name: go, kind: producer, machine: a, topic: t, cores: 3}
