# A cluster that was made by hand: its controllers have a directory and a heap of their own, and are a list.
config:
  weir:cluster:
    machines:
      - {name: a, address: 10.0.0.1}
      - {name: b, address: 10.0.0.2}
      - {name: c, address: 10.0.0.3}
    ssh: {agent: true, insecureIgnoreHostKey: true}
    kafka:
      adopt: true
      mode: kraft
      version: 3.9.2
      brokers: {a: 1, b: 2, c: 3}
      controllers: {a: 3001, b: 3002, c: 3003}
      controllerDataDir: /srv/kraft
      controllerHeap: 1g
      config:
        controller.quorum.voters: 3001@10.0.0.1:9093,3002@10.0.0.2:9093,3003@10.0.0.3:9093
