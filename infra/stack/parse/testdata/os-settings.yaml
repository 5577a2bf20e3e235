config:
  weir:cluster:
    machines: [{name: a, address: 172.30.77.11, container: true}]
    os: {openFiles: keep, maxMapCount: 1048576, swappiness: 0, transparentHugePages: never, skipChecks: [clock, storage]}
