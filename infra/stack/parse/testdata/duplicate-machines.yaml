config:
  weir:cluster:
    machines:
      - {name: a, address: 10.0.0.1}
      - {name: a, address: "::ffff:10.0.0.1"}
      - {name: c, address: Host.Example.}
      - {name: d, address: host.example}
      - {name: e, address: "2001:db8::1", sshAddress: gate.example, port: 2201}
      - {name: f, address: "2001:DB8:0::1", sshAddress: gate.example, port: 2201}
      - {name: g, address: 10.0.0.7, sshAddress: gate.example, port: 2202}
    ssh: {privateKeyFile: /k, knownHosts: /h}
