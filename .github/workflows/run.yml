# Runs one command of CONTRIBUTING.md in a clean clone. The other workflows call this one.
name: Run

on:
  workflow_call:
    inputs:
      command: { type: string, required: true }

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        # Some tests build earlier releases from the history.
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with: { node-version: 24, package-manager-cache: false }
      # The tests install the lab's system packages only as root.
      - run: sudo --preserve-env env "PATH=$PATH" bash -c "$COMMAND"
        env:
          COMMAND: ${{ inputs.command }}
