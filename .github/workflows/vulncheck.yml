# Reports known vulnerabilities in the code that weir's programs call. It runs on a schedule, because a new advisory
# needs no commit.
name: Vulnerabilities

on:
  schedule:
    - cron: "43 5 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  vulncheck:
    name: make vulncheck
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: 1.27.x # as in release.yml
          check-latest: true
      - run: make vulncheck
