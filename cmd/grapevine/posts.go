package main

import (
	"cmp"
	"errors"
	"net/http"

	"github.com/alecthomas/kong"

	"grapevine/node/client"
	"grapevine/services/social"
)

// ownPostVerbs are what an author decides about their posts.
type ownPostVerbs struct {
	Replies    repliesVerb    `cmd:"" help:"Choose who may reply to a post, or to new ones."`
	Hide       hideVerb       `cmd:"" help:"Hide a reply from your thread."`
	Unhide     hideVerb       `cmd:"" help:"Show it again."`
	AutoDelete autoDeleteVerb `cmd:"" help:"Show or change which old posts are deleted automatically."`
}

// author has the flag with the author's token.
type author struct {
	owner `embed:""`
}

// Help implements kong.HelpProvider.
func (author) Help() string {
	return `Other servers may still show a reply that is refused or hidden here.

  export GRAPEVINE_ACCOUNT_TOKEN=TOKEN
  grapevine posts replies followers
  grapevine posts hide 01JCQ0M3E7ZK6V8B2N5Y4T9XWD
  grapevine posts unhide 01JCQ0M3E7ZK6V8B2N5Y4T9XWD
  grapevine posts auto-delete --days 90 --keep-likes 10`
}

func (a author) do(c *console, act func(*client.Client) error) error {
	as, err := a.withToken(c)
	if err != nil {
		return err
	}
	err = act(as.client)
	if p, ok := errors.AsType[*client.Problem](err); ok && p.Status < http.StatusTooManyRequests {
		return &hinted{err, "check the arguments, and that GRAPEVINE_ACCOUNT_TOKEN is the author's"}
	} else if err != nil && !errors.As(err, new(*hinted)) {
		return c.withAdvice(err)
	}
	return err
}

type repliesVerb struct {
	author `embed:""`
	Policy social.ReplyPolicy `arg:"" enum:"anyone,followers,mentioned" help:"One of ${enum}."`
	Post   string             `arg:"" optional:"" help:"The ID of the post. Without it, this sets the default."`
}

func (v *repliesVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) (err error) {
		if v.Post == "" {
			_, err = as.SetPostingDefaults(c.ctx, social.PostingDefaultsPatch{ReplyPolicy: &v.Policy})
		} else {
			err = as.SetReplyPolicy(c.ctx, v.Post, v.Policy)
		}
		if err != nil {
			return err
		}
		return c.say(social.NewReplyPolicy{ReplyPolicy: v.Policy}, "Who may reply: "+string(v.Policy)+".")
	})
}

type hideVerb struct {
	author `embed:""`
	Reply  string `arg:"" help:"The ID of the reply."`
}

func (v *hideVerb) Run(c *console, called *kong.Context) error {
	return v.do(c, func(as *client.Client) error {
		change, state := as.HideReply, "hidden"
		if called.Selected().Name == "unhide" {
			change, state = as.UnhideReply, "shown"
		}
		if err := change(c.ctx, v.Reply); err != nil {
			return err
		}
		return c.say(map[string]string{state: v.Reply}, "The reply is "+state+".")
	})
}

type autoDeleteVerb struct {
	author      `embed:""`
	destructive `embed:""`

	Days             *int  `placeholder:"N" help:"Delete posts and reposts at this age; 0 turns that off."`
	DeletePinned     *bool `negatable:"" help:"Also delete pinned posts."`
	DeleteDirect     *bool `negatable:"" help:"Also delete direct posts."`
	DeleteLiked      *bool `negatable:"" help:"Also delete posts that you have liked."`
	DeleteBookmarked *bool `negatable:"" help:"Also delete posts that you have bookmarked."`
	KeepPolls        *bool `negatable:"" help:"Keep polls."`
	KeepMedia        *bool `negatable:"" help:"Keep posts with media."`
	KeepLikes        *int  `placeholder:"N" help:"Keep posts with at least this many likes."`
	KeepReposts      *int  `placeholder:"N" help:"Keep posts with at least this many reposts."`
}

func (v *autoDeleteVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		was, err := as.AutoDelete(c.ctx)
		d := social.AutoDelete{
			Days: *cmp.Or(v.Days, &was.Days), DeletePinned: *cmp.Or(v.DeletePinned, &was.DeletePinned), DeleteDirect: *cmp.Or(v.DeleteDirect, &was.DeleteDirect),
			DeleteLiked: *cmp.Or(v.DeleteLiked, &was.DeleteLiked), DeleteBookmarked: *cmp.Or(v.DeleteBookmarked, &was.DeleteBookmarked),
			KeepPolls: *cmp.Or(v.KeepPolls, &was.KeepPolls), KeepMedia: *cmp.Or(v.KeepMedia, &was.KeepMedia),
			KeepLikes: *cmp.Or(v.KeepLikes, &was.KeepLikes), KeepReposts: *cmp.Or(v.KeepReposts, &was.KeepReposts),
		}
		if err == nil && d != was && d.Days > 0 {
			err = v.confirmAutoDelete(c, as, d)
		}
		if err == nil && d != was {
			err = as.SetAutoDelete(c.ctx, d)
		}
		if err != nil {
			return err
		}
		t := head("days", "delete pinned", "direct", "liked", "bookmarked", "keep polls", "media", "likes", "reposts")
		t.add(d.Days, d.DeletePinned, d.DeleteDirect, d.DeleteLiked, d.DeleteBookmarked, d.KeepPolls, d.KeepMedia, d.KeepLikes, d.KeepReposts)
		return c.show(d, t)
	})
}

// confirmAutoDelete says how many posts a rule deletes, and asks.
func (d destructive) confirmAutoDelete(c *console, as *client.Client, rule social.AutoDelete) error {
	posts, err := as.CountAutoDelete(c.ctx, rule)
	if err != nil {
		return err
	}
	return d.confirm(c, "delete posts that are older than %s: %d now, and others as they age",
		count(rule.Days, "day"), posts)
}
