# The job that ci.yml and weekly.yml share: .ci/run, or one part of tools/test --full, as root in a Debian container.
name: Run tests

on:
  workflow_call:
    inputs:
      debian:
        description: The major version of Debian
        type: string
        required: true
      part:
        description: A part of tools/test --full, to run in place of CI's tests
        type: string
        default: ""

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.part && 360 || 180 }}
    container:
      image: debian:${{ inputs.debian }}
      # No test may be skipped, and they need FUSE, mounts, namespaces and ptrace. The init process reaps orphaned servers.
      options: --privileged --init
      volumes:
        # Without this, loop devices that are created after the container's start do not appear in it.
        - /dev:/dev
        # podman's storage cannot be on an overlay. The volume has a name, as the server warns of drives in an anonymous one.
        - gabion-tmp:/tmp
        - /usr/local/lib/android:/runner-android
    env:
      CCACHE_MAXSIZE: 1G
    steps:
      # Without git, the checkout is not a repository.
      - name: Install the tools
        run: apt-get update && apt-get install -y --no-install-recommends ca-certificates curl git zstd
      # They belong to the runner's user. git rejects another user's repository, and Firefox another user's home.
      - name: Give the workspace and the home directory to root
        run: chown root:root "$GITHUB_WORKSPACE" "$HOME"
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # the previous release is built from the history, and CI compares with an earlier commit
          persist-credentials: false

      # A runner guarantees only 14 GB.
      - name: Delete the runner's Android SDK for disk space
        if: inputs.part
        run: find /runner-android -mindepth 1 -delete
      - uses: actions/setup-go@v6
        if: inputs.part
        with:
          go-version-file: tests/compat/go/go.mod
          cache: false
      - uses: dtolnay/rust-toolchain@stable
        if: inputs.part
      - uses: mamba-org/setup-micromamba@v3
        if: inputs.part
        with:
          init-shell: none
          post-cleanup: none

      # The parts build without a cache, as theirs would evict those of CI.
      - name: Restore the results of the compiler and clang-tidy
        id: cache
        if: ${{ !inputs.part }}
        uses: actions/cache/restore@v5
        with:
          path: |
            ~/.cache/ccache
            ~/.cache/gabion-tidy
          key: debian-${{ inputs.debian }}-${{ github.sha }}
          restore-keys: debian-${{ inputs.debian }}-
      - name: Test
        env:
          PART: ${{ inputs.part }}
          # These choose the rotating scripts. Each run takes the next share.
          GABION_BASE: ${{ github.event.pull_request.base.sha || github.event.before }}
          GABION_SHARE: ${{ github.run_number }}
        run: .ci/run ${PART:+--full "$PART"}
      - name: Save the results of the compiler and clang-tidy
        if: ${{ !cancelled() && github.event_name == 'push' && steps.cache.outcome == 'success' }}
        uses: actions/cache/save@v5
        with:
          path: |
            ~/.cache/ccache
            ~/.cache/gabion-tidy
          key: ${{ steps.cache.outputs.cache-primary-key }}
