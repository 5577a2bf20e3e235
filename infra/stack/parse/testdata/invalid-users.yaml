config:
  weir:cluster:
    machines:
      - {name: db-1, address: 10.0.0.1, hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ4nUs6ZgHXlvdOAtmVyRvUO3cMEKS0YMIj1Mo1hjwGx}
    ssh: {agent: true}
    kafka: {mode: kraft, version: 4.4.0, tls: {}, security: {}}
    users:
      CN=broker: {write: [orders]}
      weir: {}
      job-producer: {}
      shop:
        write: [or*ders]
        acls:
          - {deny: [read], topics: [prices.secret]}
          - {allow: [Write]}
        quotas: {producer_rate: 1, request_percentage: 0}
      audit:
        reads: ["*"]
        groups: audit
  weir:password.shpo:
    secure: AAABAMx
  weir:password.audit: plain
