package main

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"strings"

	"github.com/alecthomas/kong"

	"grapevine/node/client"
	"grapevine/node/ops/health"
)

// explainFailure puts an error into the terms of this invocation. Advised commands get its flags. In a node's refusal,
// which speaks in terms of the API, fields become the command's flags, and node ids become names.
func (c *console) explainFailure(err error) error {
	if err == nil {
		return nil
	}
	if u, ok := errors.AsType[usage](err); ok {
		return usage{c.explainFailure(u.error)}
	}
	message, names := err.Error(), health.Names{}
	if p, isRefusal := errors.AsType[*client.Problem](err); isRefusal {
		message = withFlagNames(message, p.Field, c.command)
		if strings.Contains(p.Detail, "node") {
			names = c.operator.withOptionalToken(c).nodeNames()
		}
	}
	reword := func(text string) string { return c.adaptAdvice(names.Short(text)) }
	explained := reworded{err, reword(message)}
	if h, ok := errors.AsType[*hinted](err); ok {
		return &hinted{explained, reword(h.do)}
	}
	return explained
}

// nodeNames returns the names of the cluster's nodes, or none if the node does not tell them soon.
func (c *console) nodeNames() health.Names {
	ctx, cancel := context.WithTimeout(c.ctx, minTimeout)
	defer cancel()
	members, _ := c.client.Members(ctx)
	return health.NamesOf(members)
}

// fieldOrQuote matches a field name of several words, and quoted text, which is the user's and must not change.
var fieldOrQuote = regexp.MustCompile(`"[^"]*"|\b[a-z]+(_[a-z]+)+\b`)

// withFlagNames replaces the API's field names in a message with the flags that set them. A flag whose name differs
// from its field's has a tag such as field:"max_uses". A name of one word could be plain English, so it is
// replaced only where it labels the message as the refused field.
func withFlagNames(message, refused string, command *kong.Node) string {
	flags := map[string]string{}
	for _, f := range command.Flags {
		flags[cmp.Or(f.Tag.Get("field"), strings.ReplaceAll(f.Name, "-", "_"))] = "--" + f.Name
	}
	field, _, _ := strings.Cut(refused, "[") // as in rules[0]
	if flag, ok := flags[field]; ok {
		message = strings.Replace(message, ": "+refused+": ", ": "+flag+": ", 1)
	}
	return fieldOrQuote.ReplaceAllStringFunc(message, func(found string) string {
		return cmp.Or(flags[found], found)
	})
}
