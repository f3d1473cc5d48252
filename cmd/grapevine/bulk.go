package main

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"grapevine/node/client"
	"grapevine/services/social"
)

type bulkVerb struct {
	operator `embed:""`
	File     string `arg:"" help:"The file to import, or - for standard input."`
	Source   string `placeholder:"NAME" help:"A name for the source system. Use it when you import from several systems."`
	Zone     string `placeholder:"ZONE" help:"The time zone for times that have none, such as UTC or Europe/Paris."`
}

// Help implements kong.HelpProvider.
func (bulkVerb) Help() string {
	return `The file has one JSON object per line, with the ids of the source system:

  {"type":"user","id":"17","username":"ada","created_at":"2024-05-01T12:00:00Z"}
  {"type":"user","id":18,"username":"bob","email":"bob@example.org","password_hash":"$2b$12$…"}
  {"type":"follow","user":"17","other":"18"}
  {"type":"post","id":"5","author":"17","text":"Hello.","created_at":"2024-05-02T08:30:00Z"}
  {"type":"like","user":18,"post":5,"created_at":"2024-05-02 09:00:00+00"}

  grapevine bulk forum.ndjson --data /var/lib/grapevine
  sqlite3 -json forum.db "SELECT 'user' type, id, username FROM users" | grapevine bulk - --data DIR

Importing a file again is safe: existing data is unchanged. Nobody is notified. Rejected lines are
listed with the reason, and the exit code is 1 if there are any. /docs on any node lists all fields.`
}

func (v *bulkVerb) Run(c *console) error {
	api, err := v.client(c)
	if err != nil {
		return err
	}
	in := os.Stdin
	if v.File != stdioName {
		if in, err = os.Open(v.File); err != nil {
			return &hinted{err, "specify a file with one JSON object per line, or - for standard input"}
		}
		defer in.Close()
	}
	done, err := api.Bulk(c.ctx, in, client.BulkOptions{Source: v.Source, Zone: v.Zone}, func(l social.BulkLine) {
		fmt.Fprintf(c.err, "line %d: %s\n", l.Line, describeLineError(l))
	})
	if p, ok := errors.AsType[*client.Problem](err); ok && p.Field == "zone" {
		return usage{errors.New("--zone " + strings.TrimPrefix(p.Detail, "zone "))}
	}
	if err != nil {
		return c.withAdvice(err)
	}
	if c.json {
		err = c.encode(done)
	} else {
		_, err = fmt.Fprintf(c.out, "%s, %s, %s and %s created; %s already present; %s rejected.\n", count(done.Users, "account"), count(done.Follows, "follow"),
			count(done.Posts, "post"), count(done.Likes, "like"), count(done.Unchanged, "line"), count(done.Refused, "line"))
	}
	switch {
	case err != nil:
		return err
	case !done.Complete:
		return &hinted{fmt.Errorf("the file was not read completely: %s", done.Detail), "run the command again; existing data is unchanged"}
	case done.Refused > 0:
		return &hinted{fmt.Errorf("%s refused", count(done.Refused, "line")), "fix these lines and import the file again; existing data is unchanged"}
	}
	return nil
}

// describeLineError describes the error in a line, and names the field.
func describeLineError(l social.BulkLine) string {
	if l.Field == "" {
		return l.Detail
	}
	return l.Field + " " + l.Detail
}
