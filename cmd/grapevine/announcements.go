package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
)

// announceVerbs manage the admins' messages to all members.
type announceVerbs struct {
	List   listAnnouncementsVerb  `cmd:"" default:"withargs" help:"List all announcements, including scheduled and ended ones."`
	Add    addAnnouncementVerb    `cmd:"" help:"Publish or schedule an announcement."`
	Edit   editAnnouncementVerb   `cmd:"" help:"Change the text or the times of an announcement."`
	Remove removeAnnouncementVerb `cmd:"" help:"Remove an announcement and its reactions."`
}

type listAnnouncementsVerb struct {
	staff `embed:""`
}

// Help implements kong.HelpProvider.
func (listAnnouncementsVerb) Help() string {
	return `Members see them in the console and in apps, from when they are published until they end.

  grapevine announcements --secret-file secret`
}

func (v *listAnnouncementsVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		all, err := as.AllAnnouncements(c.ctx)
		if err != nil {
			return err
		}
		return c.show(all.Items, announcementRows(all.Items...))
	})
}

func announcementRows(all ...social.Announcement) *rows {
	t := head("id", "published", "ends", "reactions", "text")
	for _, a := range all {
		ends, reactions := "-", []string{}
		if a.EndsAt != nil {
			ends = minute(*a.EndsAt)
		}
		for _, r := range a.Reactions {
			reactions = append(reactions, fmt.Sprint(r.Emoji, " ", r.Count))
		}
		t.add(a.ID, minute(a.PublishedAt), ends, cmp.Or(strings.Join(reactions, " "), "-"), excerpt(a.Text))
	}
	return t
}

// announcementTimes are the flags that add and edit share.
type announcementTimes struct {
	PublishAt *string `placeholder:"TIME" help:"When members first see it, such as 2030-01-31T12:00:00Z. (now)"`
	StartsAt  *string `placeholder:"TIME" help:"When the event that it announces begins."`
	EndsAt    *string `placeholder:"TIME" help:"When the event ends, and members no longer see it."`
	AllDay    *bool   `help:"Let apps show only the dates of the event."`
}

// apply sets the fields whose flags were given. An empty value clears one.
func (f announcementTimes) apply(n *social.NewAnnouncement) error {
	for _, flag := range []struct {
		name  string
		value *string
		into  **time.Time
	}{{"publish-at", f.PublishAt, &n.PublishAt}, {"starts-at", f.StartsAt, &n.StartsAt}, {"ends-at", f.EndsAt, &n.EndsAt}} {
		if flag.value == nil {
			continue
		}
		if *flag.into = nil; *flag.value == "" {
			continue
		}
		at, err := time.Parse(time.RFC3339, *flag.value)
		if err != nil {
			return fmt.Errorf("--%s is %q; give a time such as 2030-01-31T12:00:00Z", flag.name, *flag.value)
		}
		*flag.into = &at
	}
	n.AllDay = *cmp.Or(f.AllDay, &n.AllDay)
	return nil
}

type addAnnouncementVerb struct {
	staff             `embed:""`
	announcementTimes `embed:""`
	Text              string `arg:"" help:"Plain text. It can have mentions, hashtags and links."`
}

// Help implements kong.HelpProvider.
func (addAnnouncementVerb) Help() string {
	return `Members can dismiss it, and react with emoji.

  grapevine announcements add "Welcome to the Tea Club!" --secret-file secret
  grapevine announcements add "Maintenance tonight." --ends-at 2030-01-31T23:00:00Z --secret-file secret`
}

func (v *addAnnouncementVerb) Run(c *console) error {
	n := social.NewAnnouncement{Text: v.Text}
	if err := v.apply(&n); err != nil {
		return err
	}
	return v.do(c, func(as *client.Client) error {
		a, err := as.CreateAnnouncement(c.ctx, n)
		if err != nil {
			return err
		}
		return c.show(a, announcementRows(a))
	})
}

type editAnnouncementVerb struct {
	staff             `embed:""`
	announcementTimes `embed:""`
	ID                string `arg:"" help:"Its id, from grapevine announcements."`
	Text              string `help:"The new text."`
}

// Help implements kong.HelpProvider.
func (editAnnouncementVerb) Help() string {
	return `It keeps its reactions. An empty time clears one; for --publish-at, that publishes it now.

  grapevine announcements edit 01JCQ0M3E7ZK6V8B2N5Y4T9XWD --text "Maintenance tomorrow." --secret-file secret`
}

func (v *editAnnouncementVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		all, err := as.AllAnnouncements(c.ctx)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(all.Items, func(a social.Announcement) bool { return a.ID == v.ID })
		if i < 0 {
			return fmt.Errorf("there is no announcement %q; list them with grapevine announcements", v.ID)
		}
		a := all.Items[i]
		n := social.NewAnnouncement{Text: cmp.Or(v.Text, a.Text), PublishAt: &a.PublishedAt, StartsAt: a.StartsAt, EndsAt: a.EndsAt, AllDay: a.AllDay}
		if err := v.apply(&n); err != nil {
			return err
		}
		changed, err := as.ReplaceAnnouncement(c.ctx, v.ID, n)
		if err != nil {
			return err
		}
		return c.show(changed, announcementRows(changed))
	})
}

type removeAnnouncementVerb struct {
	staff       `embed:""`
	destructive `embed:""`
	ID          string `arg:"" help:"Its id, from grapevine announcements."`
}

// Help implements kong.HelpProvider.
func (removeAnnouncementVerb) Help() string {
	return `Its text stays in the audit log.

  grapevine announcements remove 01JCQ0M3E7ZK6V8B2N5Y4T9XWD --secret-file secret`
}

func (v *removeAnnouncementVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		if err := v.confirm(c, "remove announcement %s", v.ID); err != nil {
			return err
		}
		if err := as.RemoveAnnouncement(c.ctx, v.ID); err != nil {
			return err
		}
		return c.say(map[string]string{"removed": v.ID}, "the announcement is removed")
	})
}
