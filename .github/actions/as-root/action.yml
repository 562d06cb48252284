name: Test as root
description: Runs tests of chaosctl as root, so that none is skipped, and keeps their logs.

inputs:
  name:
    description: The name of the logs.
    required: true
  command:
    description: The command that runs the tests.
    required: true

runs:
  using: composite
  steps:
    - uses: actions/setup-go@v6
      with:
        go-version-file: go.mod
    - uses: mamba-org/setup-micromamba@v2 # for MongoDB, and for other servers that Ubuntu lacks
      with:
        init-shell: none
    - name: Allow the tests that run as another user
      shell: bash
      run: |
        sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
        sudo git config --system --add safe.directory '*'
        chmod o+x "$HOME"
    - name: Test
      shell: bash
      env:
        COMMAND: ${{ inputs.command }}
      run: sudo env -u SUDO_UID -u SUDO_GID CI=true PATH="$PATH" GOCACHE="$(go env GOCACHE)" GOMODCACHE="$(go env GOMODCACHE)" bash -c "$COMMAND"
    - name: Let the runner save Go's caches
      if: always()
      shell: bash
      run: sudo chown -R "$USER" "$(go env GOCACHE)" "$(go env GOMODCACHE)"
    - uses: actions/upload-artifact@v4
      if: failure()
      with:
        name: logs-${{ inputs.name }}
        path: bin/test-*.jsonl
        if-no-files-found: ignore
