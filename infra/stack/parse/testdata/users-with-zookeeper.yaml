config:
  weir:cluster:
    machines:
      - {name: db-1, address: 10.0.0.1, hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ4nUs6ZgHXlvdOAtmVyRvUO3cMEKS0YMIj1Mo1hjwGx}
    ssh: {agent: true}
    zookeeper: {}
    kafka: {}
    users:
      shop: {write: [orders]}
