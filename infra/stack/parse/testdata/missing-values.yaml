config:
  weir:cluster:
    machines:
      - {}
      - {name: b, address: }
    kafka: {release: {}}
    topics: [{}]
    jobs: [{}]
