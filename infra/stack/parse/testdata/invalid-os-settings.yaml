config:
  weir:cluster:
    machines: [{name: a, address: 172.30.77.11, container: true}]
    os: {openFiles: 0.5, maxMapCount: 70, swappiness: , transparentHugePages: [madvise], swapiness: 1, skipChecks: [clock, ports, clok]}
