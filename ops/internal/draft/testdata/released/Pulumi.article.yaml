# What stack article should be. Edit it, then: bin/ops preview --stack article
config:
  weir:cluster:
    machines:
      - {name: weir-1, address: 172.30.76.11, container: true}
      - {name: weir-2, address: 172.30.76.12, container: true}
      - {name: weir-3, address: 172.30.76.13, container: true}
    containers: {subnet: 172.30.76.0/24}
    # The article's cluster, to the letter: its software, user and places, and property
    # files that hold its lines and no others. docs/article.md says what that costs.
    zookeeper:
      user: fams
      configDir: /home/fams/kafka_2.10-0.8.2.1/config
      dataDir: /home/fams/zk_data
      plain: true
      heap: 256m
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"
    kafka:
      version: 0.8.2.1
      user: fams
      configDir: /home/fams/kafka_2.10-0.8.2.1/config
      dataDir: /home/fams/kafka-logs
      plain: true
      heap: 512m
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"
    topics:
      - {name: user-behavior-topic, partitions: 3}
    jobs:
      - {name: producer, kind: producer, machine: weir-1, topic: user-behavior-topic}
      - {name: popularity, kind: popularity, machine: weir-2, topic: user-behavior-topic}
