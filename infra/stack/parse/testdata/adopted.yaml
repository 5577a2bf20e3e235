config:
  weir:cluster:
    machines:
      - {name: a, address: 10.0.0.1}
    ssh: {agent: true, insecureIgnoreHostKey: true}
    zookeeper: {peerPort: 2890, electionPort: 3890, tickTime: 3000, initLimit: 10, syncLimit: 5, dataDir: /home/fams/zk_data, adopt: true}
    kafka: {bind: 0.0.0.0, chroot: /kafka, dataDir: /home/fams/kafka-logs, adopt: true}
