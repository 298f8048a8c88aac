# Runs each suite of `tests/run --all` as a separate job, and plays the long random series with new seeds.
# The tests boot machines as root, so they need runners with the prerequisites in CONTRIBUTING.md.
name: nightly
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
concurrency: nightly
jobs:
  suites:
    runs-on: ubuntu-24.04
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v5
      - id: list
        run: echo "names=$(grep -o '^[a-z][a-z-]*' tests/suites | jq -Rnc '[inputs]')" >>"$GITHUB_OUTPUT"
  test:
    needs: suites
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.suites.outputs.names) }}
    runs-on: [self-hosted, linux, x64]
    timeout-minutes: 720
    env:
      SUITE: ${{ matrix.suite }}
      CASES_PERCENT: 100
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          # The suites on one runner share their build.
          clean: false
      # Without micromamba, the run would skip tests and still succeed.
      - run: micromamba --version
      # The tools can change while the commit stays, and each job reports only its own results.
      - run: rm -rf target/test-results
      - run: tests/run --long "$SUITE"
      - if: always()
        uses: actions/upload-artifact@v5
        with:
          name: results-${{ matrix.suite }}
          path: target/test-results/results.tsv
          overwrite: true
