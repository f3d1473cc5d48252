# What golangci-lint checks. Strict where a finding is nearly always a fault,
# silent where it is a matter of taste.
version: "2"

linters:
  default: none
  enable:
    - bodyclose      # responses whose body nobody closes
    - copyloopvar    # copies that Go made needless
    - errcheck       # errors dropped unseen
    - errorlint      # errors compared with ==, or wrapped without %w
    - govet
    - ineffassign
    - makezero       # append to a slice made with a length
    - misspell
    - nolintlint     # exceptions must name their linter and reason
    - revive
    - staticcheck
    - unconvert
    - unused
    - wastedassign
  settings:
    errcheck:
      exclude-functions:
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        - os.Remove
        - os.RemoveAll
    nolintlint:
      require-explanation: true
      require-specific: true
    staticcheck:
      checks: ["all", "-QF*", "-ST1000", "-ST1003", "-ST1016", "-ST1020", "-ST1021", "-ST1022"]
    revive:
      rules:
        - name: exported
          arguments: ["disableStutteringCheck"]
        - name: package-comments
        - name: context-as-argument
        - name: error-naming
        - name: errorf
        - name: indent-error-flow
        - name: receiver-naming
        - name: superfluous-else
        - name: unreachable-code
        - name: waitgroup-by-value
  exclusions:
    generated: lax
    rules:
      # A constant may be documented at the end of its line.
      - text: exported const \w+ should have comment
        linters: [revive]
      # An alias has the comment of its type.
      - source: = (apitypes|social|store|text)\.\w+$
        text: should have comment
        linters: [revive]
      # What was only read is closed without a word; errcheck knows no pattern, and
      # takes <-c for a call where c is of errors.
      - text: Error return value (of `.*\.Close` )?is not checked
        linters: [errcheck]
      # A panic is recovered as it is, never wrapped.
      - source: http\.ErrAbortHandler
        linters: [errorlint]
      - path: (_test\.go|/p2ptest/|/storetest/|/servicetest/|/browsertest/)
        linters: [errcheck, bodyclose]

formatters:
  enable:
    - gofmt

issues:
  max-issues-per-linter: 0
  max-same-issues: 0

run:
  timeout: 90m # .ci/run gives it only the CPU time that the tests leave
