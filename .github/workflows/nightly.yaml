# The tests boot machines as root, so they need a runner with the prerequisites in CONTRIBUTING.md.
name: nightly
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
concurrency: nightly
jobs:
  all:
    runs-on: [self-hosted, linux, x64]
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      # Without micromamba, the run would skip tests and still succeed.
      - run: micromamba --version
      - run: tests/run --all
