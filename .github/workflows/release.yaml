# Builds the files of a release, and attaches them to a draft. CONTRIBUTING.md has the steps that publish it.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  build:
    strategy:
      matrix:
        include:
          - {runner: ubuntu-24.04, target: x86_64-unknown-linux-musl}
          - {runner: ubuntu-24.04-arm, target: aarch64-unknown-linux-musl}
          - {runner: macos-15-intel, target: x86_64-apple-darwin}
          - {runner: macos-15, target: aarch64-apple-darwin}
    runs-on: ${{ matrix.runner }}
    env:
      CARGO_BUILD_TARGET: ${{ matrix.target }}
    steps:
      - uses: actions/checkout@v5
      - if: runner.os == 'Linux'
        run: sudo apt-get update && sudo apt-get install -y help2man python3-venv
      - if: runner.os == 'macOS'
        run: brew install help2man
      - run: rustup default 1.100
      - run: rustup target add "$CARGO_BUILD_TARGET"
      - run: .ci/release files
      - name: The program renders
        run: |
          tar -C "$RUNNER_TEMP" --strip-components 1 -xf files/*.tar.gz
          "$RUNNER_TEMP/bin/rancher-gen" render examples/shop/topology.yaml --out "$RUNNER_TEMP/rendered"
      - uses: actions/upload-artifact@v5
        with:
          name: ${{ matrix.target }}
          path: files
  draft:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v6
        with:
          merge-multiple: true
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --draft --verify-tag --notes 'See CHANGELOG.md.' ./*
        env:
          GH_TOKEN: ${{ github.token }}
