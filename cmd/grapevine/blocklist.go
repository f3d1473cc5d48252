package main

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"strings"

	"grapevine/node/client"
)

type importDomainsVerb struct {
	staff       `embed:""`
	destructive `embed:""`
	File        string `arg:"" type:"existingfile" help:"A CSV file of domain blocks, or a file with one domain on each line."`
	DryRun      bool   `help:"Only show what would be added, and how many follows and posts that would affect."`
}

// Help implements kong.HelpProvider.
func (importDomainsVerb) Help() string {
	return `A domain without a severity is suspended. One that has a rule keeps it, so a newer version of a list adds
only what is new.

  grapevine community domains import domain_blocks.csv --secret-file secret`
}

func (v *importDomainsVerb) Run(c *console) error {
	file, err := os.ReadFile(v.File)
	if err != nil {
		return &hinted{err, "name a file that you can read"}
	}
	return v.do(c, func(as *client.Client) error {
		done, err := as.ImportBlocklist(c.ctx, bytes.NewReader(file), true)
		if err == nil && !v.DryRun && done.Added > 0 {
			if err = v.confirm(c, "import %s, which %s", v.File, cuts(done.Impact)); err == nil {
				done, err = as.ImportBlocklist(c.ctx, bytes.NewReader(file), false)
			}
		}
		if err != nil {
			return refusedWith(err, correctFile)
		}
		if c.json {
			return c.encode(done)
		}
		added := "Added"
		if v.DryRun {
			added = "Would add"
		}
		fmt.Fprintf(c.out, "%s: %d, which %s. Kept as they are: %d. Failed: %d.\n", added, done.Added, cuts(done.Impact), done.Kept, done.FailedRows)
		if len(done.SkippedColumns) > 0 {
			fmt.Fprintln(c.out, "Unknown columns:", excerpt(strings.Join(done.SkippedColumns, ", ")))
		}
		printTitles(c.out, done.Titles)
		if t := head("line", "domain", "why it failed"); len(done.Failed) > 0 {
			for _, row := range done.Failed {
				t.add(row.Line, excerpt(row.Value), row.Reason)
			}
			c.table(t)
		}
		return nil
	})
}

type exportDomainsVerb struct {
	staff `embed:""`
}

// Help implements kong.HelpProvider.
func (exportDomainsVerb) Help() string {
	return `The file has the public comments, but not those for moderators, and no allowed domains.

  grapevine community domains export --secret-file secret > domain_blocks.csv`
}

func (v *exportDomainsVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error { return as.ExportBlocklist(c.ctx, c.out) })
}

const correctFile = "correct the file, and run the command again"

// printTitles names the lines that an import has skipped as titles.
func printTitles(w io.Writer, titles []string) {
	for _, title := range titles {
		fmt.Fprintln(w, "Taken for a title:", excerpt(title))
	}
}
