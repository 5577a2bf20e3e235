# Publishes the packages of a version tag, with their SBOMs, checksums and provenance.
#
# To release, add any upgrade steps to docs/reference/upgrade-steps.md, and push a tag such as v1.2.3 for a commit on main. Then set
# RELEASED in the Makefile to that commit, and append its new commands and flags to ops/internal/root/testdata/released.txt. The tag sets the
# version of ops and of the packages. The provider's version stays 0.1.0, because states record it.
name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

defaults:
  run:
    shell: bash # enables pipefail

jobs:
  build:
    name: make package
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # for the tags and the main branch
          persist-credentials: false
      - name: Check that the commit is on main, where CI tests it
        run: git merge-base --is-ancestor HEAD origin/main
      - uses: actions/setup-go@v6
        with:
          go-version: 1.27.x # go.mod names the oldest release, which lacks the security fixes
          check-latest: true
          cache: false # a release must not contain the output of another workflow
      - run: make package
      - name: Check that the version is the tag
        run: test "v$(bin/ops version --short)" = "$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v5
        with:
          name: packages
          path: dist/
          if-no-files-found: error

  # This job can sign and publish, so it runs no code from the repository.
  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/download-artifact@v6
        with:
          name: packages
          path: dist
      - uses: actions/attest-build-provenance@v3
        with:
          subject-path: dist/*
      - run: gh release create "$GITHUB_REF_NAME" dist/* --repo "$GITHUB_REPOSITORY" --verify-tag --generate-notes
        env:
          GH_TOKEN: ${{ github.token }}
