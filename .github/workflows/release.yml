# Builds the artifacts of a tag, and attaches them to a draft release. The optional secret RELEASE_KEY is an SSH key that signs them.
name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: write

jobs:
  release:
    runs-on: ubuntu-24.04
    container:
      image: debian:13
      # For the tests of the archive, as in run-tests.yml.
      options: --privileged --init
      volumes:
        - /dev:/dev
        - gabion-tmp:/tmp
    timeout-minutes: 300
    steps:
      - name: Install the tools
        run: apt-get update && apt-get install -y --no-install-recommends ca-certificates gh git openssh-client
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Build
        env:
          RELEASE_KEY: ${{ secrets.RELEASE_KEY }}
        run: |
          git config --global --add safe.directory "$PWD"
          if [ -n "$RELEASE_KEY" ]; then
            (umask 077 && printf '%s\n' "$RELEASE_KEY" >"$RUNNER_TEMP/key")
            set -- --key "$RUNNER_TEMP/key"
          fi
          env -u RELEASE_KEY tools/release "$@"
      - name: Make a draft release
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "" build/release-artifacts/*
