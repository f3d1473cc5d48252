package federation

import (
	"cmp"
	"context"
	"slices"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// maxReportComment is the maximum size of the comment of another server's report, in bytes.
const maxReportComment = 5000

// sendReport passes a report on to the server of the account that it is about. The instance actor signs it.
func (c outbox) sendReport(ctx context.Context, about account, j job) error {
	r, err := schema.DecodeDocumentValue[schema.ForwardedReport](j.Activity)
	if err != nil {
		return err
	}
	objects := []string{about.Origin.URI}
	if r.Post != "" {
		objects = append(objects, r.Post)
	}
	flag := c.activity("Flag", social.Operators, c.actorURI(social.Operators)+"/flags/"+j.Subject, objects, about.Origin.URI)
	flag["content"] = r.Comment
	d := literal(social.Operators, flag)
	d.Inbox = about.Inbox // not by broadcast, which would skip an account that moderators have suspended meanwhile
	return c.write(ctx, d.Put(activitypub.Host(d.Inbox), "report "+j.Subject))
}

// flag files a report for each member's post that a Flag names, and for each member of whom it names none.
func (in inbound) flag(ctx context.Context) error {
	var reported []social.Post // without an id, it stands for its author
	for _, uri := range in.activity.Flagged {
		if in.ownPost(uri) == "" {
			continue
		}
		switch p, err := in.flaggedPost(ctx, uri); {
		case err == nil:
			reported = append(reported, p)
		case !isRefusal(err):
			return err
		}
	}
	for _, uri := range in.activity.Flagged {
		if id := in.memberOf(uri); id != "" && !slices.ContainsFunc(reported, func(p social.Post) bool { return p.Author == id }) {
			reported = append(reported, social.Post{Author: id})
		}
	}
	comment := cmp.Or(in.activity.Content, in.activity.Summary) // Lemmy uses the latter
	comment = shorten(activitypub.Text(activitypub.AsHTML(comment), activitypub.TextOptions{}), maxReportComment)
	for _, p := range reported {
		about, err := in.users.Get(ctx, p.Author)
		if err == nil {
			err = in.moderation.ReceiveReport(ctx, in.actor.User, about, p, comment)
		}
		if unlessRefused(err) != nil {
			return err
		}
	}
	return nil
}

// flaggedPost returns a member's post that the actor's server may report. Moderators get a copy, so a direct one
// must have a recipient there.
func (in inbound) flaggedPost(ctx context.Context, uri string) (social.Post, error) {
	p, err := in.remotePosts.knownPost(ctx, uri)
	if err != nil || p.Visibility != social.Direct {
		return p, err
	}
	recipients, err := in.users.GetMany(ctx, p.Recipients())
	if err == nil && !slices.ContainsFunc(recipients, func(u social.User) bool { return u.Origin != nil && u.Origin.Domain == in.actor.Origin.Domain }) {
		err = errMissing
	}
	return p, err
}
