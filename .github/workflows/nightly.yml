name: Nightly

on:
  schedule:
    - cron: '17 1 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  nightly:
    strategy:
      fail-fast: false
      matrix:
        script:
          - test:full -- --scenarios
          - test:grid
          # The search draws a fresh seed, and prints it.
          - test:search -- --stories 1000
          - test:search -- --stories 1000 --without-faults
    uses: ./.github/workflows/run.yml
    with:
      command: npm ci && npm run ${{ matrix.script }}
