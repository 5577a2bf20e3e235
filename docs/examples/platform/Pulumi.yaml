name: platform
description: A secured Kafka cluster with a user for one application
runtime: nodejs
options: {refresh: always}
plugins:
  providers:
    - {name: weir, path: /usr/lib/weir}
