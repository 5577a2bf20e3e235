name: starter
description: The article's ZooKeeper and Kafka cluster, with its topic and both jobs
runtime: go
options: {refresh: always}
packages:
  weir: weir@0.1.0
