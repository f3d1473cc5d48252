package main

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/platform/text"
)

type configSetVerb struct {
	operator         `embed:""`
	Given            kong.Plugins `embed:""`
	SMTPPasswordFile string       `name:"smtp-password-file" env:"-" placeholder:"FILE" help:"File with the password of the user in --smtp, or - for standard input. The password is stored, not the file's name."`
}

// Help implements kong.HelpProvider.
func (configSetVerb) Help() string {
	return `The settings apply to all nodes, including those that join later. A node's own value wins. Mail,
backups and link previews change at once, the others when a node next starts.

  grapevine config set --smtp smtp://USER@mail.example.org:587 --smtp-password-file password \
      --mail-from hello@example.org --data /var/lib/grapevine
  grapevine config set --backup-to s3://BUCKET/PREFIX --link-previews --data /var/lib/grapevine

With a bucket in --backup-to, this command's AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY are stored
too. Credentials are encrypted with the cluster's secret. Backups contain none of these settings.`
}

func (v *configSetVerb) Run(c *console) error {
	values := config.ValuesOf(v.Given[0])
	if v.SMTPPasswordFile != "" {
		password, err := readPassword(v.SMTPPasswordFile)
		if err != nil {
			return &hinted{fmt.Errorf("--smtp-password-file: %w", err), "give it a readable file that has only the password"}
		}
		values[config.SMTPPassword] = password
	}
	if len(values) == 0 {
		return usage{errors.New("give at least one setting, such as --link-previews")}
	}
	for name, value := range values { // the node checks too, but cannot name the flag
		if err := config.VerifyNewValue(name, value); err != nil {
			return usage{fmt.Errorf("--%s: %w", name, err)}
		}
	}
	if strings.HasPrefix(values["backup-to"], "s3://") {
		if id := os.Getenv("AWS_ACCESS_KEY_ID"); id != "" && os.Getenv("AWS_SESSION_TOKEN") == "" {
			values[config.BackupKeys] = id + ":" + os.Getenv("AWS_SECRET_ACCESS_KEY")
		} else {
			fmt.Fprintln(c.err, "Note: there are no lasting keys in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to store. Without backup-keys, each node uses its own.")
		}
	}
	if values["backup-to"] != "" && values["backup-recipients"] == "" && values["backup-unencrypted"] != "true" {
		fmt.Fprintln(c.err, "Note: by default, each backup is encrypted with the cluster secret.", keepTheSecret)
	}
	return c.changeSettings(v.operator, values)
}

func readPassword(file string) (_ string, err error) {
	in := os.Stdin
	if file != stdioName {
		if in, err = os.Open(file); err != nil {
			return "", err
		}
		defer in.Close()
	}
	saved, err := io.ReadAll(io.LimitReader(in, 32<<10)) // the node refuses that much
	return strings.TrimSpace(string(text.BytesToUTF8(saved))), err
}

type configUnsetVerb struct {
	operator `embed:""`
	Names    []string `arg:"" name:"setting" help:"The settings to remove, such as smtp."`
}

// Help implements kong.HelpProvider.
func (configUnsetVerb) Help() string {
	return `Removing smtp or backup-to also removes its credentials.

  grapevine config unset link-previews --data /var/lib/grapevine`
}

func (v *configUnsetVerb) Run(c *console) error {
	values := map[string]string{}
	for _, name := range v.Names {
		values[name] = ""
	}
	return c.changeSettings(v.operator, values)
}

func (c *console) changeSettings(as operator, values map[string]string) error {
	api, err := as.client(c)
	if err != nil {
		return err
	}
	stored, err := api.ChangeClusterSettings(c.ctx, client.ClusterSettingsPatch{Values: values})
	if p, ok := errors.AsType[*client.Problem](err); ok && p.Status == http.StatusUnprocessableEntity {
		return usage{errors.New(strings.TrimPrefix(strings.Replace(p.Field, "values.", "--", 1)+": "+p.Detail, "values: "))}
	}
	if err != nil {
		return c.withAdvice(err)
	}
	if len(stored.NotReached) > 0 {
		fmt.Fprintf(c.err, "Note: these nodes get the change when they are back: %s.\n", strings.Join(stored.NotReached, ", "))
	}
	later := slices.DeleteFunc(config.StartSettings(), func(name string) bool {
		_, isGiven := values[name]
		return !isGiven
	})
	if len(later) > 0 {
		fmt.Fprintf(c.err, "To do: restart the nodes, one at a time, to apply %s.\n", strings.Join(later, ", "))
	}
	return c.showSettings(stored)
}

type configListVerb struct {
	operator `embed:""`
}

// Help implements kong.HelpProvider.
func (configListVerb) Help() string {
	return `For the values in effect on one node, see grapevine config print.

  grapevine config list --data /var/lib/grapevine`
}

func (v *configListVerb) Run(c *console) error {
	api, err := v.client(c)
	if err != nil {
		return err
	}
	stored, err := api.ClusterSettings(c.ctx)
	if err != nil {
		return c.withAdvice(err)
	}
	return c.showSettings(stored)
}

func (c *console) showSettings(stored client.ClusterSettings) error {
	t := head("setting", "value")
	for _, name := range slices.Sorted(maps.Keys(stored.Values)) {
		t.add(name, stored.Values[name])
	}
	return c.show(stored, t)
}
