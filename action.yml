name: chaosctl
description: Test a service under faults, and upload the report and the reproducers. See docs/guides/ci.md.

inputs:
  system:
    description: The file that describes your service.
    required: true
  mode:
    description: '"search" looks for new failures. "regressions" replays the reproducers that you have committed.'
    default: search
  regressions:
    description: The folder with your reproducers.
    default: regressions
  duration:
    description: The time limit of the search, or of each replay.
    default: 10m
  flags:
    description: More flags of "chaosctl run" or "chaosctl replay". Quotes group words, and nothing is expanded.
    default: ""
  out:
    description: A new folder for the results.
    default: chaos-results
  artifact:
    description: The name of the artifact, which must be unique in the workflow run.
    default: chaos-results
  sudo:
    description: Whether to run as root if sudo is installed. Ubuntu 24.04 gives other users no sandbox.
    default: "true"

runs:
  using: composite
  steps:
    # setup-go sets GOTOOLCHAIN=local for the rest of the job, which would break the build of a service that needs a newer Go.
    - name: Save GOTOOLCHAIN
      shell: bash
      run: echo "GOTOOLCHAIN=${GOTOOLCHAIN:-}" >"$RUNNER_TEMP/chaosctl-toolchain"

    - uses: actions/setup-go@v6
      with:
        go-version-file: ${{ github.action_path }}/go.mod
        cache: false # its key can only depend on files in the workspace

    # An action arrives without its git folder, and a ref such as "main" moves. So its files identify the commit.
    - name: Identify the commit of chaosctl
      id: source
      shell: bash
      run: |
        echo "$RUNNER_TEMP/chaosctl/bin" >>"$GITHUB_PATH"
        cd "$GITHUB_ACTION_PATH"
        digest=$(find . \( -path ./.git -o -path ./bin -o -path ./runs \) -prune -o -type f -print0 |
          LC_ALL=C sort -z | xargs -0 sha256sum | sha256sum)
        echo "key=chaosctl-$(uname -m)-${digest%% *}" >>"$GITHUB_OUTPUT"

    - uses: actions/cache/restore@v5
      id: cache
      with:
        path: ${{ runner.temp }}/chaosctl
        key: ${{ steps.source.outputs.key }}

    - name: Build chaosctl
      if: steps.cache.outputs.cache-hit != 'true'
      shell: bash
      run: make -C "$GITHUB_ACTION_PATH" install PREFIX="$RUNNER_TEMP/chaosctl"

    # Plain actions/cache would save nothing in a job that finds a bug.
    - uses: actions/cache/save@v5
      if: steps.cache.outputs.cache-hit != 'true'
      with:
        path: ${{ runner.temp }}/chaosctl
        key: ${{ steps.source.outputs.key }}

    - name: Restore GOTOOLCHAIN
      shell: bash
      run: cat "$RUNNER_TEMP/chaosctl-toolchain" >>"$GITHUB_ENV" # Go ignores an empty value

    # Inputs travel in the environment. An expression in the script would let them run as code.
    - name: Test the service
      shell: bash
      env:
        CHAOS_SYSTEM: ${{ inputs.system }}
        CHAOS_MODE: ${{ inputs.mode }}
        CHAOS_REGRESSIONS: ${{ inputs.regressions }}
        CHAOS_DURATION: ${{ inputs.duration }}
        CHAOS_FLAGS: ${{ inputs.flags }}
        CHAOS_OUT: ${{ inputs.out }}
        CHAOS_SUDO: ${{ inputs.sudo }}
      run: |
        if [[ $CHAOS_SUDO = true ]] && type -P sudo >/dev/null; then
          exec sudo --non-interactive --preserve-env env PATH="$PATH" "$GITHUB_ACTION_PATH/deploy/ci/job"
        fi
        exec "$GITHUB_ACTION_PATH/deploy/ci/job"

    - uses: actions/upload-artifact@v6
      if: always()
      with:
        name: ${{ inputs.artifact }}
        path: |
          ${{ inputs.out }}/site
          ${{ inputs.out }}/reproducers
          ${{ inputs.out }}/junit
