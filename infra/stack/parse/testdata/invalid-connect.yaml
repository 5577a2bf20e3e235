config:
  weir:cluster:
    machines:
      - {name: a, address: 10.0.0.1}
      - {name: b, address: 10.0.0.2}
      - {name: c, address: 10.0.0.3}
    ssh: {agent: true, insecureIgnoreHostKey: true}
    kafka: {version: 4.4.0, mode: kraft}
    topics: [{name: weir-connect-configs, partitions: 3}]
    connect:
      machines: [b, b, d]
      connectors:
        - {name: mirror.x, class: "no class", tasks: -1, config: {tasks.max: 2, password: x}, secrets: {password: "a value!"}, read: ["a*b"]}
        - {name: twice, class: A}
        - {name: twice, class: A}
      mirrors:
        - {name: Old, from: {bootstrap: old, user: u, mechanism: GSSAPI, caCertificate: ca.pem}, topics: ["*"], config: {topics: x}}
        - {name: empty, from: {bootstrap: "old:9092", password: p}}
