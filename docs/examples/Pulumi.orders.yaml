# Kafka 4 in KRaft combined mode on three machines, one per rack. Add security: {} to require authentication.
config:
  weir:cluster:
    machines:
      - {name: orders-1, address: 192.168.1.1, rack: hall-a}
      - {name: orders-2, address: 192.168.1.2, rack: hall-b}
      - {name: orders-3, address: 192.168.1.3, rack: hall-c}
    ssh: {user: admin, privateKeyFile: ~/.ssh/id_ed25519, knownHosts: ~/.ssh/known_hosts}
    hideInventory: true
    kafka:
      mode: kraft
      version: 4.4.0
      diskReserve: 1g
      tls: {}
      heap: 4g
      dataDir: /srv/kafka
    topics:
      - {name: orders, partitions: 12, replicationFactor: 3, config: {min.insync.replicas: 2}}
