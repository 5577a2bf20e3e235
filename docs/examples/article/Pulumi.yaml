name: article
description: The article's ZooKeeper and Kafka cluster, with its topic and both jobs
runtime: go
options: {refresh: always}
plugins:
  providers:
    - {name: weir, path: /usr/lib/weir}
