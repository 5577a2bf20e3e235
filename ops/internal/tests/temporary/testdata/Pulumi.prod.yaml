config:
  weir:password.shop: {command: "exit 1"}
  weir:sudoPassword: {secure: "v1:unknown"}
  weir:cluster:
    machines:
      - {name: a, address: a.invalid}
      - {name: b, address: b.invalid}
      - {name: c, address: c.invalid}
    ssh: {privateKeyFile: absent, knownHosts: absent}
    kafka:
      version: 4.4.0
      mode: kraft
      heap: 6g
      beforeRestart: exit 1
      tls: {}
      security: {}
      config: {message.max.bytes: 2000000, num.io.threads: 16, group.max.size: 5, group.consumer.assignors: com.example.Assignor}
    connect: {}
    defaultQuotas: {producer_byte_rate: 1000000}
    users:
      audit:
        authentication: mtls
        acls:
          - {allow: [Read], topics: ["shop.*"], hosts: [192.0.2.1]}
          - {deny: [Read], topics: [shop.orders], hosts: [192.0.2.2]}
          - {deny: [Read], topics: [shop.cards]}
    include: [shop.yaml]
