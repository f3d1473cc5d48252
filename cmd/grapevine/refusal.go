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

// explainRefusal rewords an error that a node answered with, which speaks in terms of the API. Fields become the
// command's flags, node ids become names, and advised commands get this invocation's flags.
func (c *console) explainRefusal(err error) error {
	p, isRefusal := errors.AsType[*client.Problem](err)
	if !isRefusal {
		return err
	}
	var as operator
	if verb, ok := c.command.Target.Addr().Interface().(interface{ flags() operator }); ok {
		as = verb.flags()
	}
	var names health.Names
	if strings.Contains(p.Detail, "node ") {
		names = as.withOptionalToken(c).nodeNames()
	}
	reword := func(text string) string { return c.adaptAdvice(names.Short(text), as) }
	explained := errors.New(reword(withFlagNames(err.Error(), p.Field, c.command)))
	if errors.As(err, new(usage)) {
		return usage{explained}
	}
	if h, ok := errors.AsType[*hinted](err); ok {
		return &hinted{explained, reword(h.do)}
	}
	return explained
}

// flags returns the operator's flags of a verb that embeds them.
func (o operator) flags() operator { return o }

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
