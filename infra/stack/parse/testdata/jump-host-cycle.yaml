config:
  weir:cluster:
    machines:
      - {name: a, address: 10.0.0.1}
    ssh: {privateKeyFile: keys/id, knownHosts: known, jump: &jump {address: gate.example, jump: *jump}}
