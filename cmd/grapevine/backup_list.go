package main

import (
	"fmt"
	"net/http"
	"os"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/backups"
	"grapevine/store/archive"
	"grapevine/store/backupstore"
)

type backupListVerb struct {
	operator `embed:""`
	identity `embed:""`
	Location string `arg:"" optional:"" help:"A directory or s3://BUCKET/PREFIX. Without it, a running node lists its --backup-to."`
}

// Help implements kong.HelpProvider.
func (backupListVerb) Help() string {
	return `With a location it needs no running cluster. SECRET is the ID of the cluster secret that a restore
needs; add --secret-file to see whether that is the one.

  grapevine backup list --data /var/lib/grapevine
  grapevine backup list s3://BUCKET/PREFIX --secret-file secret

A scheduled backup is verified if it was read back when it was made, and no part of it is missing or
has been changed since. Other backups are read now, which needs their secret.
SIZE does not include shared blocks.`
}

// useDataDir implements dataDirVerb. With a location, the directory only provides a secret.
func (v backupListVerb) useDataDir(c *console, exactly bool) error {
	if v.Location != "" {
		return nil
	}
	return v.operator.useDataDir(c, exactly)
}

func (v *backupListVerb) Run(c *console) error {
	list, err := v.fetch(c)
	if err != nil {
		return err
	}
	if c.json {
		return c.encode(list)
	}
	if len(list.Items) == 0 {
		fmt.Fprintf(c.out, "There are no backups in %s.\n", list.Location)
		return nil
	}
	t, notes := head("time", "cluster", "rows", "size", "blocks", "state", "encrypted", "secret", "name"), ""
	for _, b := range list.Items {
		rows := "-"
		if b.Rows != nil {
			rows = fmt.Sprint(*b.Rows)
		}
		t.add(b.Taken.Format(time.RFC3339), orDash(b.Cluster), rows, size(b.Bytes), b.Blocks, b.State, yes(b.Encrypted), orDash(b.Secret), b.Name)
		if b.Detail != "" {
			notes += fmt.Sprintf("%s: %s.\n", b.Name, b.Detail)
		}
	}
	c.table(t)
	fmt.Fprintf(c.out, "\nLocation: %s\n%s", list.Location, notes)
	if v.SecretFile == "" && v.Data == "" {
		return nil
	}
	secret, err := findSecret(v.SecretFile, v.Data)
	if err == nil {
		fmt.Fprintf(c.out, "The secret that you gave has the ID %s.\n", secret.ID())
	} else if v.SecretFile != "" {
		return &hinted{err, noSecret}
	}
	return nil
}

func (v *backupListVerb) fetch(c *console) (list client.BackupList, _ error) {
	if v.Location == "" {
		api, err := v.client(c)
		if err != nil {
			return list, err
		}
		if list, err = api.Backups(c.ctx); client.StatusOf(err) == http.StatusConflict {
			return list, &hinted{err, "fix that, or add the directory or s3://BUCKET/PREFIX to this command"}
		}
		return list, c.withAdvice(err)
	}
	keys, err := v.keys(c, v.operator)
	if err != nil {
		return list, err
	}
	at, err := archive.ParseLocation(v.Location)
	if err != nil {
		return list, usage{fmt.Errorf("%q %w", v.Location, err)}
	}
	if _, err := os.ReadDir(at.Dir); at.Bucket == "" && err != nil {
		return list, &hinted{err, "specify the directory that holds the backups, and run this as a user who may read it"}
	}
	kept, err := backupstore.Open(at)
	if err != nil {
		return list, usage{err}
	}
	list.Location = v.Location
	if list.Items, err = backups.List(c.ctx, kept, keys); err != nil {
		return list, withStorageAdvice(err)
	}
	return list, nil
}
