config:
  weir:cluster:
    machines:
      - {name: db-1, address: 10.0.0.1, hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ4nUs6ZgHXlvdOAtmVyRvUO3cMEKS0YMIj1Mo1hjwGx}
    ssh: {agent: true}
    kafka: {mode: kraft, version: 4.4.0, tls: {}, security: {}}
    topics:
      - {name: orders}
    users:
      shop:
        write: [orders]
        read: [prices.*, order]
        groups: [shop.*]
        acls:
          - {deny: [Read], topics: [prices.secret]}
          - {allow: [Write], transactionalIds: [shop], hosts: [10.0.0.7]}
        quotas: {producer_byte_rate: 1048576, request_percentage: 12.5}
      audit: {read: ["*"], groups: [audit]}
  weir:password.shop:
    secure: AAABAMx
