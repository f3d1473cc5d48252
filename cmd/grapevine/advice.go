package main

import (
	"regexp"
	"strings"
)

// secretPlaceholder stands for the secret flag in generic advice.
const secretPlaceholder = " --secret-file FILE"

// asksNoNode matches the advised commands that select no cluster.
var asksNoNode = regexp.MustCompile(`^\x60grapevine (node|context|config example)[ \x60]| --help\x60$`)

// showsCluster matches the advised commands that need a token, although advice names them without the secret flag.
var showsCluster = regexp.MustCompile(`^\x60grapevine (status|top|doctor|peers|ring|partitions|upgrade)\x60$`)

// adaptAdvice adapts the commands in advice to this invocation. They get the flags that select the
// same cluster and the flag that supplied the secret, or no secret flag if the context or the
// environment supplies it. The commands that show the cluster get that flag too.
func (c *console) adaptAdvice(do string) string {
	as, secret := c.operator, secretPlaceholder
	switch {
	case as.SecretFile != "":
		secret = " --secret-file " + shellWord(as.SecretFile)
	case as.Data != "":
		secret = " --data " + shellWord(as.Data)
	case c.secret != "":
		secret = ""
	}
	return regexp.MustCompile(`\x60grapevine [^\x60]*\x60`).ReplaceAllStringFunc(do, func(command string) string {
		if asksNoNode.MatchString(command) {
			return command
		}
		if showsCluster.MatchString(command) && secret != secretPlaceholder {
			command = strings.TrimSuffix(command, "`") + secretPlaceholder + "`"
		}
		secret, asking := secret, c.clusterFlags
		if strings.Contains(command, " --node ") {
			asking = ""
			if as.SecretFile == "" && as.Data != "" { // the directory belongs to another node
				secret = " --secret-file " + shellWord(secretFileOf(as.Data))
			}
		}
		return strings.TrimSuffix(strings.Replace(command, secretPlaceholder, secret, 1), "`") + asking + "`"
	})
}
