config:
  weir:cluster:
    machines: [{name: a, address: 172.30.77.11, container: true}]
    kafka: {version: 4.8.0, release: {archive: http://example.org/kafka.tgz, sha256: 12}}
