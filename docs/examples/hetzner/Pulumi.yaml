name: hetzner
description: A secured Kafka cluster on Hetzner Cloud, checked only with the type checker and mocks
runtime: nodejs
options: {refresh: always}
plugins:
  providers:
    - {name: weir, path: /usr/lib/weir}
