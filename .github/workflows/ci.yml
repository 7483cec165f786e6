name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    # .ci/run installs Debian packages, and needs root for that. Some tests trace processes or mount a small disk.
    container:
      image: debian:trixie
      options: --init --privileged
    steps:
      - run: apt-get update -q && apt-get install -y -q --no-install-recommends bzip2 ca-certificates curl git libicu-dev
      - uses: actions/checkout@v4
        with:
          # MinVer needs the tags and the history.
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: .ci/run
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: logs
          path: |
            artifacts/logs
            artifacts/soak
            artifacts/test-results

  default-lane:
    strategy:
      fail-fast: false
      matrix:
        os: [windows-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: dotnet test AkkaRaft.sln --logger trx
      # This builds the program in Release and starts it.
      - run: powershell -ExecutionPolicy RemoteSigned -File run-cluster.ps1 --help
        if: runner.os == 'Windows'
      - run: ./run-cluster.sh --help
        if: runner.os == 'macOS'
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: logs-${{ matrix.os }}
          path: artifacts/test-results
