# Configuration of stack forum. After editing it, run `ops preview --stack forum`
config:
  weir:cluster:
    machines:
      - {name: forum-1, address: 192.168.1.1}
      - {name: forum-2, address: 192.168.1.2}
      - {name: forum-3, address: 192.168.1.3}
    ssh:
      user: fams
      privateKeyFile: ~/.ssh/id_ed25519
      knownHosts: ~/.ssh/known_hosts
    hideInventory: true
    # An exact reproduction of the article's cluster, with the same software, user, paths and
    # properties files. See docs/demo.md for the drawbacks.
    zookeeper:
      user: fams
      configDir: /home/fams/kafka_2.10-0.8.2.1/config
      dataDir: /home/fams/zk_data
      plain: true
    kafka:
      version: 0.8.2.1
      user: fams
      configDir: /home/fams/kafka_2.10-0.8.2.1/config
      dataDir: /home/fams/kafka-logs
      plain: true
    topics:
      - {name: user-behavior-topic, partitions: 3, replicationFactor: 3}
    jobs:
      - {name: producer, kind: producer, machine: forum-1, topic: user-behavior-topic}
      - {name: popularity, kind: popularity, machine: forum-2, topic: user-behavior-topic}
