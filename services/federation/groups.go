package federation

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"grapevine/services/federation/activitypub"
	"grapevine/services/social"
)

// A group, such as a Lemmy community or the category of a forum, shows only what its own server has received (FEP-1b12).
// That need not be the server of any author in the thread.

// groupIn returns the URI of the group in which a remote post seems to be, or "". Older servers name it only as a recipient.
func groupIn(o *activitypub.Object, author account, parent social.Post, m mentions) string {
	if named := cmp.Or(o.Audience, parent.Group); named != "" && named != activitypub.Public {
		return named
	}
	for _, uri := range slices.Concat(o.To, o.CC) {
		u, isKnown := m.byLink[uri]
		isCollection := uri == activitypub.Public || uri == author.Followers || strings.HasSuffix(uri, "/followers")
		if u.Group || !isKnown && !isCollection && o.InReplyTo == "" {
			return uri
		}
	}
	return ""
}

// groupOf returns the id of the group of a post, or "". It fetches the group unless that is stored. If its server does not
// answer, the error is returned with "", so that the others need not wait.
func (c remoteAccounts) groupOf(ctx context.Context, p social.Post) (string, error) {
	if p.Group == "" || !p.Visibility.Open() {
		return "", nil
	}
	group, err := c.briefly(ctx, referenceTimeout).account(ctx, p.Group)
	if err != nil || !group.Group {
		return "", unlessRefused(err)
	}
	return group.ID, nil
}

// addGroup addresses the document of a member's post to its group, once groupOf has found that.
func (c renderer) addGroup(ctx context.Context, d doc, p social.Post) error {
	if p.Group == "" || !p.Visibility.Open() {
		return nil
	}
	group, err := c.storedAt(ctx, p.Group)
	if err != nil || !group.Group {
		return unlessRefused(err)
	}
	if cc, _ := d["cc"].([]string); !slices.Contains(cc, p.Group) {
		d["cc"] = append(cc, p.Group)
	}
	d["audience"] = p.Group
	return nil
}

// sendToGroup sends a member's post to a group whose server did not answer at first.
func (c outbox) sendToGroup(ctx context.Context, j job) error {
	p, err := c.posts.Inspect(ctx, j.Subject)
	if err != nil {
		return err
	}
	group, err := c.accounts.groupOf(ctx, p)
	if err != nil || group == "" {
		return err
	}
	to, err := c.audienceOf(ctx, p, j.Kind, group)
	if err != nil {
		return err
	}
	to.wants = func(a account) bool { return a.ID == group }
	return c.broadcastCreate(ctx, to, p)
}
