config:
  weir:cluster:
    nmae: demo
    machines:
      - {name: a, address: 10.0.0.1, hostkey: x, colour: red}
    ssh: {privateKeyFile: /k, knownHosts: /h, jmup: {}}
    zookeeper: {clientport: 2181}
    kafka:
      brokers: {a: 0}
      release: {archive: /kafka.tgz, sha265: "00"}
    topics: [{name: t, partition: 3}]
    jobs: [{name: j, kind: producer, machine: a, topic: t, intervall: 5s}]
  weir:sshPasword: {secure: v1:abc}
  weir:sudoPassword: in plain sight
  aws:region: not ours
