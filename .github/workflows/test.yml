name: test

on:
  push: {branches: [main]}
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        command: [.ci/run, origins/test-emulators, grafana/lint, python -m unittest discover -s python/tests]
    steps:
      - uses: actions/checkout@v4
        with: {persist-credentials: false}
      - uses: actions/setup-java@v4
        with: {distribution: temurin, java-version: 25}
      - uses: actions/setup-python@v5
        with: {python-version: "3.15"}
      - run: pip install boto3 ./python
      # Mounts and the installation of tools need root.
      - run: sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" ${{ matrix.command }}
