config:
  weir:cluster:
    name: bench
    machines:
      - {name: weir-1, address: 192.0.2.11, hostKey: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ4nUs6ZgHXlvdOAtmVyRvUO3cMEKS0YMIj1Mo1hjwGx"}
      - {name: weir-2, address: 192.0.2.12, hostKey: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ4nUs6ZgHXlvdOAtmVyRvUO3cMEKS0YMIj1Mo1hjwGx"}
      - {name: weir-3, address: 192.0.2.13, hostKey: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ4nUs6ZgHXlvdOAtmVyRvUO3cMEKS0YMIj1Mo1hjwGx"}
    ssh: {user: root, privateKeyFile: "/keys/id"}
    zookeeper: {heap: 256m, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-3.9.2.jsa"}
    kafka: {allowAnonymous: true, heap: 512m, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-3.9.2.jsa", config: {offsets.retention.minutes: "24"}}
    topics:
      - {name: user-behavior-topic, partitions: 3, replicationFactor: 3}
