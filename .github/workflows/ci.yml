# Runs the targets of .ci/run and every suite, each on its own runner. The targets install the tools that they need.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

# A new push cancels the previous run of its pull request. Every commit on main is tested.
concurrency:
  group: ci-${{ github.event.pull_request.number || github.sha }}
  cancel-in-progress: true

defaults:
  run:
    shell: bash # enables pipefail

jobs:
  check:
    name: make ${{ matrix.target }}
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        target: [check, test, race, simulate, examples, actionlint]
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # check and examples compare with earlier commits
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - run: make ${{ matrix.target }}

  # .ci/suites.mk lists the suites, so a new suite gets a job without a change to this file.
  suites:
    name: list the suites
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
          cache: false # otherwise this job would finish first and save an empty cache for the others
      - id: list
        run: |
          names=$(make suites | jq --raw-input --null-input --compact-output '[inputs]')
          echo "names=$names" >>"$GITHUB_OUTPUT"

  e2e:
    name: make e2e SUITE=${{ matrix.suite }}
    needs: suites
    runs-on: ubuntu-24.04
    timeout-minutes: 75
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.suites.outputs.names) }}
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # the same history as in a developer's clone
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      # Ubuntu denies user namespaces to programs without an AppArmor profile, but Chromium's sandbox needs them.
      - run: sudo sysctl --write kernel.apparmor_restrict_unprivileged_userns=0
      - run: make e2e SUITE=${{ matrix.suite }}
