config:
  weir:cluster:
    machines:
      - {name: a, address: 10.0.0.300}
      - {name: b, address: 127.0.0.1}
      - {name: c, address: 0.0.0.0}
      - {name: d, address: "fe80::1%eth0"}
      - {name: e, address: "10.0.0.1:22"}
      - {name: Eff, address: "-oProxyCommand=x"}
      - {name: g, address: 10.0.0.7, port: 70000, user: -root, architecture: sparc, hostKey: "ssh-ed25519 nonsense"}
    ssh: {agent: true, knownHosts: /h}
