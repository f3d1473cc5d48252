# What golangci-lint checks only in lines that were added or changed after the check began.
version: "2"

linters:
  default: none
  enable:
    - lll # a wide line usually has parts that need names
  settings:
    lll:
      line-length: 120
  exclusions:
    generated: lax
    rules:
      # A struct tag cannot be wrapped.
      - source: '`\w+:".*"`$'
        linters: [lll]

issues:
  new-from-rev: 8d914d9
  max-issues-per-linter: 0
  max-same-issues: 0

run:
  relative-path-mode: gomod
