config:
  weir:cluster:
    machines:
      - {name: a, address: 10.0.0.1}
      - {name: b, address: 10.0.0.2}
    ssh: {agent: true, insecureIgnoreHostKey: true}
    kafka: {mode: kraft, version: 4.4.0}
    monitoring: {alerts: {BackupFailing: "off"}}
    backups:
      - {name: main, topics: ['orders\..*', "a{1,2}|b$"], to: /mnt/backups/main/, keep: 30d}
      - {name: short, topics: ["clicks*"], to: /mnt/backups/short, keep: 1m, interval: 5s, machine: b, port: 9600}
