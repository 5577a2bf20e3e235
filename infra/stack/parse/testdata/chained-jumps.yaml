config:
  weir:cluster:
    machines:
      - {name: a, address: "fd00::11", hostKey: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ4nUs6ZgHXlvdOAtmVyRvUO3cMEKS0YMIj1Mo1hjwGx"}
    ssh:
      privateKeyFile: keys/id
      passphraseFile: keys/passphrase
      knownHosts: keys/known_hosts
      user: fams
      jump: {address: inner.example, jump: {address: gate.example, user: guest, port: 2200, privateKeyFile: keys/gate}}
    zookeeper: {}
    kafka: {}
