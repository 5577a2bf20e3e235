config:
  weir:cluster:
    machines: [{name: a, address: 172.30.77.11, container: true}]
    topics: [{name: t}]
    jobs: [{name: p, kind: producer, machine: a, topic: t}]
