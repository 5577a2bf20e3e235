name: weir
description: Kafka clusters on your own machines, managed over SSH
runtime:
  name: go
  options:
    # infra/run.sh builds the program with the Makefile's settings, and runs it.
    binary: ./run.sh
main: ./infra
options:
  # Inspect the machines before every preview and update, so that drift is detected and corrected.
  refresh: always
plugins:
  providers:
    - name: weir
      path: bin
