# Copy this file to .github/workflows/chaos.yml. Replace YOUR_ORG/chaosctl@main by your copy of chaosctl and a commit of it,
# service.yaml by your description, and "make" by the command that builds your service.
name: chaos

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  regressions:
    if: github.event_name == 'push' || github.event_name == 'pull_request'
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - run: make
      - uses: YOUR_ORG/chaosctl@main
        with:
          system: service.yaml
          mode: regressions
          regressions: regressions

  search:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - run: make
      - uses: YOUR_ORG/chaosctl@main
        with:
          system: service.yaml
          mode: search
          duration: 30m
