name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        run: echo "parts=$(.ci/nightly | cut -d' ' -f1 | jq -Rnc '[inputs]')" >>"$GITHUB_OUTPUT"

  part:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    runs-on: ubuntu-latest
    timeout-minutes: 60
    # The same container as in ci.yml.
    container:
      image: debian:trixie
      options: --init --privileged
    steps:
      - run: apt-get update -q && apt-get install -y -q --no-install-recommends bzip2 ca-certificates curl git libicu-dev
      - uses: actions/checkout@v4
        with:
          # MinVer needs the tags and the history. The parts upgrade and migration build earlier commits.
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: .ci/nightly ${{ matrix.part }}
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: logs-${{ matrix.part }}
          path: |
            artifacts/logs
            artifacts/soak
            artifacts/test-results
