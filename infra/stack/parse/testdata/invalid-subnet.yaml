config:
  weir:cluster:
    containers: {subnet: 172.30.77.5/24}
    machines: [{name: a, address: 172.30.77.11, container: true}]
