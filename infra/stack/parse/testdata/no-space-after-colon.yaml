config:
  weir:cluster:
    machines:
      - {name: a, address: 172.30.77.11, container: true, rack:}
      - {name: b, address: 172.30.77.12, container:true}
    zookeeper:
    kafka: {config: {log.retention.hours:48}, brokers: {a:1}}
