# Runs the targets that need servers, runtimes or kernels of others, or a long time. ci.yml has all other tests.
name: weekly

on:
  schedule:
    - cron: "17 4 * * 0"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  weekly:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        part:
          - test-accidents
          - test-assertions
          - test-commands
          - test-containers
          - test-half-done
          - test-judge
          - test-junit
          - test-kernel
          - test-libraries
          - test-liveness
          - test-migrations
          - test-protocols
          - test-runtimes
          - test-systems
          - replay-bugs
          - selftest
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 20
      # The runner has a JDK, Maven and cargo, but root would not find the toolchain of Rust.
      - uses: ./.github/actions/as-root
        with:
          name: ${{ matrix.part }}
          command: RUSTUP_HOME=~runner/.rustup make test-weekly WEEKLY_PARTS=${{ matrix.part }}
