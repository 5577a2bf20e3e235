config:
  weir:cluster:
    machines:
      - {name: a, address: 10.0.0.1}
    ssh: {agent: true, insecureIgnoreHostKey: true}
    zookeeper: {clientPort: 2888, peerPort: 2888, electionPort: 2888, tickTime: -1, initLimit: much, adopt: maybe}
    kafka: {bind: 10.0.0.1, chroot: kafka/, adopt: 1}
