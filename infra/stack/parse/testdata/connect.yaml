config:
  weir:cluster:
    machines:
      - {name: a, address: 10.0.0.1}
      - {name: b, address: 10.0.0.2}
      - {name: c, address: 10.0.0.3}
    ssh: {agent: true, insecureIgnoreHostKey: true}
    kafka: {version: 4.4.0, mode: kraft, tls: {}, security: {}}
    monitoring: {}
    connect:
      machines: [b, c]
      heap: 1g
      config: {offset.flush.timeout.ms: 9000}
      connectors:
        - {name: files, class: example.FileSource, config: {api.url: "https://example.com"}}
        - {name: copy, class: example.Sink, tasks: 2, config: {topics: orders, batch.size: 100}}
      mirrors:
        - {name: old, from: {bootstrap: "10.0.1.5:9092", tls: true}, topics: ["orders.*"], groups: [".*"]}
