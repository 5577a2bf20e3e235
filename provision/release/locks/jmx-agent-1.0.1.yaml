# Written by lockgen from io.prometheus.jmx:jmx_prometheus_javaagent:1.0.1: go generate ./provision/...
name: jmx-agent
version: 1.0.1
items:
  - place: libs/jmx_prometheus_javaagent-1.0.1.jar
    maven: io.prometheus.jmx:jmx_prometheus_javaagent:1.0.1
    sha256: 7d61f737fd661610ccc14aea79764faa1ea94a340cbc8f0029b3d2edea3d80c1
    size: 2886599
