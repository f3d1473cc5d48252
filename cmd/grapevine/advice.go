package main

import (
	"regexp"
	"strings"
)

// secretPlace is the placeholder for the secret in general advice.
const secretPlace = " --secret-file FILE"

// here adapts the commands in advice to this call: they get the flags that select the
// same cluster and the flag that named the secret, or no such flag if the context or the
// environment names it.
func (c *console) here(do string, as operator) string {
	secret := secretPlace
	switch {
	case as.SecretFile != "":
		secret = " --secret-file " + as.SecretFile
	case as.Data != "":
		secret = " --data " + as.Data
	case c.secret != "":
		secret = ""
	}
	return regexp.MustCompile(`\x60grapevine [^\x60]*\x60`).ReplaceAllStringFunc(do, func(command string) string {
		secret, asking := secret, c.asking
		if strings.Contains(command, " --node ") {
			asking = ""
			if as.SecretFile == "" && as.Data != "" { // the directory is that of another node
				secret = " --secret-file " + secretFileOf(as.Data)
			}
		}
		return strings.TrimSuffix(strings.Replace(command, secretPlace, secret, 1), "`") + asking + "`"
	})
}
