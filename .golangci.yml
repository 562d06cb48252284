# Only linters that find bugs or enforce a rule of this project are enabled.
version: "2"

run:
  # These tags add the tests of all stages.
  build-tags: [integration, e2e, long, realclients]

linters:
  default: standard
  enable:
    - bodyclose      # an open response body keeps its connection
    - containedctx   # pass a context, never store it
    - errorlint      # compare errors with errors.Is and errors.As
    - gochecknoinits # initialize explicitly
    - gocritic
    - misspell
    - nilerr         # return an error that was checked
    - noctx          # every request and process needs a context
    - nolintlint     # an exception needs a linter and a reason
    - revive         # document exported names
    - rowserrcheck
    - sloglint
    - sqlclosecheck
    - thelper
    - unconvert
    - unparam
    - usetesting     # use t.Context and t.TempDir
  settings:
    misspell:
      ignore-rules: [mosquitto]
    errcheck:
      exclude-functions:
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        - (io.Closer).Close
        - (io.ReadCloser).Close
        - (*os.File).Close # writers check it where data could be lost
        - (net.Conn).Close
        - os.Remove
        - os.RemoveAll
    gocritic:
      enabled-tags: [diagnostic]
      disabled-checks:
        - appendAssign       # most cases append to a new slice on purpose
        - filepathJoin       # whole paths under /proc are easier to read
    nolintlint:
      allow-unused: true # tests explain ignored errors although errcheck skips them
      require-explanation: true
      require-specific: true
    thelper: # functions in test tables are not helpers
      test:
        begin: false
      tb:
        begin: false
        name: false
    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: dot-imports
        - name: early-return
        - name: error-return
        - name: error-strings
        - name: exported
        - name: indent-error-flow
        - name: package-comments
        - name: receiver-naming
        - name: redefines-builtin-id
        - name: superfluous-else
        - name: unreachable-code
        - name: unused-parameter
    usetesting:
      os-mkdir-temp: false # other users, as which some tests run programs, cannot read t.TempDir
  exclusions:
    generated: strict
    rules:
      # Servers under test are ended by signals, not by a context.
      - linters: [noctx]
        text: os/exec.Command must not be called
      - path: _test\.go
        linters: [unparam, noctx]
      # Errors of cleanup in tests do not matter.
      - path: _test\.go
        linters: [errcheck]

formatters:
  enable:
    - gofmt

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
