package main

import (
	"fmt"

	"grapevine/node/config"
)

// configVerbs show the settings of a node.
type configVerbs struct {
	Print   configPrintVerb   `cmd:"" help:"Show the settings in effect, and where each comes from."`
	Example configExampleVerb `cmd:"" help:"Print a file for --config that explains all settings."`
}

type configPrintVerb struct {
	Settings settings `embed:""`
}

// Help implements kong.HelpProvider.
func (configPrintVerb) Help() string {
	return `Pass the same flags and environment as to grapevine node. A flag overrides the environment, which
overrides the --config file. Errors are listed, with exit code 2. Secrets are never
printed.

  grapevine config print --config /etc/grapevine.yaml
  GRAPEVINE_ZONE=rack1 grapevine config print --data d`
}

func (v *configPrintVerb) Run(c *console) error {
	cfg, wrong := v.Settings.load()
	all := cfg.Settings()
	t := head("setting", "value", "from", "what it is")
	for _, s := range all {
		t.add(s.Name, orDash(s.Value), s.Source, brief(s.Help))
	}
	if err := c.show(all, t); err != nil {
		return err
	}
	if wrong != nil {
		return usage{wrong}
	}
	return nil
}

// briefLength is the maximum length of a help text in the table, in characters.
const briefLength = 60

// brief shortens a text to briefLength.
func brief(text string) string {
	if r := []rune(text); len(r) > briefLength {
		return string(r[:briefLength-1]) + "…"
	}
	return text
}

type configExampleVerb struct{}

// Help implements kong.HelpProvider.
func (configExampleVerb) Help() string {
	return `The file lists every setting with its default, commented out.

  grapevine config example > grapevine.yaml`
}

func (configExampleVerb) Run(c *console) error {
	_, err := fmt.Fprint(c.out, config.Annotated())
	return err
}
