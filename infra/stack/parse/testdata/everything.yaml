encryptionsalt: v1:xyz
config:
  weir:cluster:
    name: article
    machines:
      - {name: db-1, address: 192.168.1.1, architecture: amd64}
      - {name: db-2, address: 192.168.1.2, sshAddress: gate.example, port: 2222, user: admin}
      - {name: db-3, address: 192.168.1.3, hostKey: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ4nUs6ZgHXlvdOAtmVyRvUO3cMEKS0YMIj1Mo1hjwGx"}
      - {name: db-4, address: 10.9.0.11, container: true}
    ssh: {user: fams, privateKeyFile: keys/id, knownHosts: ~/.ssh/known_hosts, jump: {address: gate.example, user: guest, port: 2200}}
    containers: {subnet: 10.9.0.0/24, memory: 2g}
    java: {install: false}
    zookeeper: {members: {db-1: 1, db-2: 2, db-3: 3, db-4: 4}, heap: 256m, dataDir: /home/fams/zk_data, config: {maxClientCnxns: 0}}
    kafka: {version: 3.9.2, port: 9192, heap: 512m, config: {num.partitions: 3}, release: {archive: https://example.org/kafka.tgz, sha256: 0123456789ABCDEF0123456789abcdef0123456789abcdef0123456789abcdef}}
    topics:
      - {name: user-behavior-topic, partitions: 3, config: {retention.ms: 604800000}}
      - {name: lone, replicationFactor: 1, deleteData: true}
    jobs:
      - {name: producer, kind: producer, machine: db-1, topic: user-behavior-topic, args: {seed: 7}}
      - {name: popularity, kind: popularity, machine: db-2, topic: user-behavior-topic, interval: 500ms, http: {access: token}}
  weir:sudoPassword: {secure: v1:abc}
