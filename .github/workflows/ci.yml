# Runs .ci/run on each supported Debian, for every push to main and every pull request.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

# A new commit cancels the run of its pull request. Every push to main runs to its end.
concurrency:
  group: ci-${{ github.event.pull_request.number || github.sha }}
  cancel-in-progress: true

jobs:
  debian:
    name: Debian ${{ matrix.debian }}
    strategy:
      fail-fast: false
      matrix:
        debian: ["12", "13"]
    uses: ./.github/workflows/run-tests.yml
    with:
      debian: ${{ matrix.debian }}
