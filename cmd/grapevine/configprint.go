package main

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/alecthomas/kong"

	"grapevine/node"
	"grapevine/node/config"
)

// configVerbs show the settings of a node, and change those of the cluster.
type configVerbs struct {
	Print   configPrintVerb   `cmd:"" help:"Show the settings in effect, and where each comes from."`
	Set     configSetVerb     `cmd:"" help:"Store settings such as mail and backups in the cluster, for all nodes."`
	Unset   configUnsetVerb   `cmd:"" help:"Remove settings from the cluster."`
	List    configListVerb    `cmd:"" help:"List the settings that are stored in the cluster."`
	Test    testEmailVerb     `cmd:"" name:"test-email" help:"Send an email, to test the settings for mail."`
	Example configExampleVerb `cmd:"" help:"Print a file for --config that explains all settings."`
}

type configPrintVerb struct {
	Settings settings `embed:""`
}

// Help implements kong.HelpProvider.
func (configPrintVerb) Help() string {
	return `With --data alone, it shows the settings of the node that is running in that directory.

With --config or other settings, or if no node is running there, it shows what grapevine node would
start with. A flag overrides the environment, which overrides the --config file, which overrides the
cluster. Errors are listed, with exit code 2. Secrets are never printed.

  grapevine config print --data /var/lib/grapevine
  grapevine config print --config /etc/grapevine.yaml --data d`
}

func (v *configPrintVerb) Run(c *console, called *kong.Context) error {
	cfg, wrong := v.Settings.load()
	all := cfg.Settings()
	if cfg.Data != "" && !hasSettingFlags(called) {
		record, err := node.ReadRecord(cfg.Data)
		switch {
		case record.Running:
			all, wrong = record.Settings, nil
		case err != nil && !errors.Is(err, fs.ErrNotExist):
			return &hinted{err, "check the path, and run this as the user that the node runs as"}
		default:
			fmt.Fprintf(c.err, "No node of this version is running in %s. These are the settings that one would start with.\n", cfg.Data)
		}
	}
	for _, stored := range cfg.StoredErrors() {
		fmt.Fprintf(c.err, "Note: a node starts, but cannot use the settings for %s: %v.\n", stored.Part, stored)
	}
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

// hasSettingFlags reports whether the command line has settings to preview. It ignores the flags
// that all commands use to find a node and its secret.
func hasSettingFlags(called *kong.Context) bool {
	return slices.ContainsFunc(called.Path, func(p *kong.Path) bool {
		return p.Flag != nil && slices.Contains(called.Selected().Flags, p.Flag) && p.Flag.Name != "data" && p.Flag.Name != "secret-file"
	})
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
