config:
  weir:cluster:
    machines:
      - {name: a, address: 172.30.77.1, container: true}
      - {name: b, address: 172.30.77.255, container: true}
      - {name: c, address: 172.30.78.1, container: true}
      - {name: d, address: 172.30.77.14, container: true, user: root, port: 22, sshAddress: x, hostKey: y, architecture: amd64}
      - {name: a-name-that-is-longer-than-thirty, address: 172.30.77.15, container: true}
