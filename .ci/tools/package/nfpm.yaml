# nfpm configuration for the .deb and .rpm packages. package.sh sets the variables.
name: weir
arch: ${ARCH}
version: ${VERSION}
section: admin
maintainer: The weir authors
description: |
  Kafka clusters on your own machines, managed over SSH.
  weir installs, reconfigures, verifies and repairs Kafka without Kubernetes.
license: Apache-2.0
contents:
  - expand: true
    src: ${STAGED}/
    dst: /usr
    type: tree
rpm:
  buildhost: localhost # the real name would make the package depend on the host
overrides:
  deb:
    suggests:
      - docker.io
      - maven # resolves plugins, and Kafka releases without a built-in lock file
