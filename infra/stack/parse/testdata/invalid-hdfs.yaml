config:
  weir:cluster:
    machines:
      - {name: a, address: 10.0.0.1}
      - {name: b, address: 10.0.0.2}
    ssh: {agent: true, insecureIgnoreHostKey: true}
    hdfs:
      nameNode: aa
      dataNodes: [a, b, a, d]
      nameNodeHeap: much
      dataDirs: [data]
      copies: 2
