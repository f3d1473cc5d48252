package main

import (
	"context"

	"grapevine/node/client"
	"grapevine/services/social"
)

type historyVerb struct {
	subject `embed:""`
	Limit   int `default:"100" help:"Maximum number of actions to list. (${default})"`
}

// Help implements kong.HelpProvider.
func (historyVerb) Help() string {
	return `The second command lists the reports about it.

  grapevine user history @ada --secret-file secret
  grapevine report --user @ada --state resolved --secret-file secret`
}

func (v *historyVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		all, err := newest(c, v.Limit, func(ctx context.Context, pageReq social.PageRequest) (client.Gathered[social.Action], error) {
			return ungathered(as.AuditLogOf(ctx, v.ref(), pageReq))
		})
		if err != nil {
			return err
		}
		return c.show(all, logRows(all...))
	})
}

// notesVerbs manage the moderators' notes on an account.
type notesVerbs struct {
	List   listNotesVerb  `cmd:"" default:"withargs" help:"List the notes on an account, newest first."`
	Add    addNoteVerb    `cmd:"" help:"Add a note on an account."`
	Remove removeNoteVerb `cmd:"" help:"Delete a note."`
}

func noteRows(all ...social.ModerationNote) *rows {
	t := head("id", "when", "by", "text")
	for _, n := range all {
		t.add(n.ID, minute(n.CreatedAt), moderatorName(n.Moderator, n.ModeratorName), oneLine(n.Text, maxWorded))
	}
	return t
}

type listNotesVerb struct {
	subject `embed:""`
}

// Help implements kong.HelpProvider.
func (listNotesVerb) Help() string {
	return `Use -o json to see the full text.

  grapevine user notes @ada --secret-file secret`
}

func (v *listNotesVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		page, err := as.ModerationNotes(c.ctx, v.ref())
		if err != nil {
			return err
		}
		return c.show(page.Items, noteRows(page.Items...))
	})
}

type addNoteVerb struct {
	subject `embed:""`
	Text    string `arg:"" help:"Up to 2,000 characters."`
}

// Help implements kong.HelpProvider.
func (addNoteVerb) Help() string {
	return `All moderators can read it, except the account itself.

  grapevine user notes add @ada "Asked her to mark ads." --secret-file secret`
}

func (v *addNoteVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		note, err := as.AddModerationNote(c.ctx, v.ref(), social.NewModerationNote{Text: v.Text})
		if err != nil {
			return err
		}
		return c.show(note, noteRows(note))
	})
}

type removeNoteVerb struct {
	subject     `embed:""`
	ID          string `arg:"" help:"The id of the note, from grapevine user notes."`
	destructive `embed:""`
}

// Help implements kong.HelpProvider.
func (removeNoteVerb) Help() string {
	return `Moderators can delete their own notes, and admins any.

  grapevine user notes remove @ada 01JCQ0M3E7ZK6V8B2N5Y4T9XWD --secret-file secret`
}

func (v *removeNoteVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		if err := v.confirm(c, "delete note %s for good", v.ID); err != nil {
			return err
		}
		if err := as.RemoveModerationNote(c.ctx, v.ref(), v.ID); err != nil {
			return err
		}
		return c.say(map[string]string{"removed": v.ID}, "note "+v.ID+" was removed")
	})
}
