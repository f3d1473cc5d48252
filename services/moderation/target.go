package moderation

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// target is the subject of an action. All but user may be zero.
type target struct {
	user    social.User
	mailbox social.Mailbox
	actor   schema.Actor // of a remote account
	// isDeparted is set for a deleted account, of which only the ID and a former name are known.
	isDeparted bool
	formerName string

	post        string
	postAsNamed string // differs if that is an attempt that was merged into post
	item        social.Item
	content     content // of either, unless it is deleted
	// onlyFile limits a purge to one of its files.
	onlyFile string

	report   complaint
	appealed social.Action // if its appeal is being granted
	selected []string      // as in order
}

// maxExcerpt is the number of characters of a removed post that are quoted in the notice to its
// author.
const maxExcerpt = 140

// excerpt identifies the post that an action removes or rejects, since its author can no longer
// look it up. It is empty for other actions, and for a post that the author has deleted.
func (m target) excerpt(act social.Act) string {
	var whole string
	switch p := m.content.asPost(); {
	case removes(act) && m.namesContent():
		whole = textOf(p)
		if n := len(p.Media); n > 0 && !text.Visible(whole) {
			return fmt.Sprintf("[%s, posted on %s]", count(n, "attachment"), p.CreatedAt.UTC().Format("2 January 2006 at 15:04 MST"))
		}
	case m.report.Kind == social.ReportHeld && (removes(act) || act == social.ActDismiss):
		whole = m.report.Text
	}
	chars := []rune(strings.Join(strings.Fields(whole), " "))
	if len(chars) > maxExcerpt {
		chars = append(chars[:maxExcerpt], '…')
	}
	return string(chars)
}

// decidedBy returns the kind of request that an action approves or rejects, or "".
func (m target) decidedBy(act social.Act) string {
	switch kind := m.report.Kind; {
	case kind == social.ReportHeld && (act == social.ActApprove || act == social.ActDismiss || removes(act) && !m.namesContent()),
		kind == social.ReportAppeal && (act == social.ActDismiss || act == social.ActRestore):
		return kind
	case m.user.Standing == social.Pending && (act == social.ActApprove || act == social.ActDelete):
		return social.ReportSignUp
	}
	return ""
}

// isToldOf reports whether the account's owner is notified of an action.
func (m target) isToldOf(act social.Act) bool {
	return !act.OnReport() && !m.isDeparted && !social.IsRemote(m.user.ID) && (act != social.ActDismiss || m.report.Kind != social.ReportComplaint)
}

// find loads the target of an action.
func (s *Service) find(ctx context.Context, who social.Identity, n social.NewAction) (m target, err error) {
	m.onlyFile = n.Media
	if n.Report != "" {
		if m.report, err = s.reportWithCopies(ctx, who, n.Report); err != nil {
			return m, err
		}
		if n, err = s.subjectIn(ctx, &m, n); err != nil {
			return m, err
		}
	}
	author, err := s.findContent(ctx, who, &m, n)
	ref := cmp.Or(n.User, author, m.report.User)
	if err != nil || ref == "" {
		return m, cmp.Or(err, error(social.InvalidField("user", "is required unless you set post or report")))
	}
	m.user, m.mailbox, err = s.Users.Inspect(ctx, ref)
	if social.KindOf(err) == social.NotFound && (ref == author || ref == m.report.User) {
		m.user, m.isDeparted, err = social.User{ID: ref, Username: cmp.Or(m.report.Username, m.formerName)}, true, nil
	}
	switch {
	case err != nil:
	case author != "" && author != m.user.ID:
		err = social.InvalidField("post", "is not by @%s; omit user", m.user.Username)
	case n.Report != "" && m.report.User != m.user.ID:
		err = social.InvalidField("report", "is not about @%s; omit it", m.user.Username)
	case m.user.Origin != nil:
		_, m.actor, err = s.Users.Remote(ctx, m.user.ID)
	}
	return m, err
}

// subjectIn fills in the post or item that an action takes from its report.
func (s *Service) subjectIn(ctx context.Context, m *target, n social.NewAction) (_ social.NewAction, err error) {
	switch {
	case n.Action == social.ActRestore && m.report.Kind == social.ReportAppeal:
		if m.appealed, err = s.appealed(ctx, m.report.Against); m.appealed.Action != social.ActMarkSensitive {
			n.Post = ""
		} else {
			n.Post = m.appealed.Post
		}
	case n.Post != "" || n.Item != social.Item{}:
	case removes(n.Action):
		n.Post, n.Item = m.report.Post, m.report.Item
		n.Profile = false // a report about an account need not be about that
	case n.Action == social.ActMarkSensitive:
		n.Post = m.report.Post
	}
	return n, err
}

func removes(act social.Act) bool { return act == social.ActRemove || act == social.ActPurge }

// findContent loads the post or item that an action names, if any, and returns its author. A deleted one can be named while a
// report on it is open, unless the action would change it. A purge can also name what an earlier action has.
func (s *Service) findContent(ctx context.Context, who social.Identity, m *target, n social.NewAction) (author string, err error) {
	var c content
	switch m.post, m.item = n.Post, n.Item; {
	case n.Post == "":
		c, err = s.findItem(ctx, n.Item, cmp.Or(n.User, m.report.User), n.Item == m.report.Item)
		if err == nil && c.Object != nil && n.Item == m.report.Item {
			c, err = s.ifStillReported(ctx, c, m.report)
		}
	case n.Item != social.Item{}:
		return "", errSeveralSubjects
	default:
		c.Post = new(social.Post)
		if *c.Post, err = s.Posts.Inspect(ctx, n.Post); c.Post.RepostOf != "" {
			return "", social.InvalidField("post", "is a repost; use the original post, %s", c.Post.RepostOf)
		}
		m.post, m.postAsNamed = cmp.Or(c.Post.ID, n.Post), n.Post
		if message, ok := s.messageInstead(ctx, n.Post, err); ok {
			m.post, m.postAsNamed, m.item, c, err = "", "", social.Item{Message: n.Post}, message, nil
		}
	}
	if social.KindOf(err) != social.NotFound || n.Action == social.ActMarkSensitive || n.Action == social.ActRestore {
		m.content = c
		return c.asPost().Author, err
	}
	if m.isAbout(m.report.Post, m.report.Item) && (m.report.State == social.ReportOpen || n.Action == social.ActPurge) {
		return m.report.User, nil
	}
	related := cmp.Or(n.Post, n.Message)
	open, unread := s.complaint(ctx, who, related, func(c complaint) bool { return m.isAbout(c.Post, c.Item) })
	if author, m.formerName = open.User, open.Username; author == "" && unread == nil && n.Action == social.ActPurge {
		author, m.formerName, unread = s.formerAuthor(ctx, *m, related)
	}
	if author == "" {
		return "", cmp.Or(unread, err)
	}
	return author, nil
}

// formerAuthor returns the author of something deleted, if a resolved report or an action names it.
func (s *Service) formerAuthor(ctx context.Context, m target, related string) (id, name string, _ error) {
	c, err := s.firstIn(ctx, social.ReportResolved, related, func(c complaint) bool { return m.isAbout(c.Post, c.Item) })
	if err != nil || c.ID != "" || related == "" {
		return c.User, c.Username, err
	}
	earlier, err := lookup.Actions(ctx, s.Rows, related, func(a social.Action) bool { return m.isAbout(a.Post, a.Item) })
	if len(earlier) == 0 {
		return "", "", err
	}
	return earlier[0].User, earlier[0].Username, err
}

// ifStillReported returns an object unless its key has got another content since a report.
func (s *Service) ifStillReported(ctx context.Context, c content, report complaint) (content, error) {
	if slices.Contains(fileIDs(social.Post{}, report), c.Object.File) {
		return c, nil
	}
	now, err := s.Media.Hashes(ctx, false, c.Object.File)
	if err != nil || c.Object.Owner == report.User && report.files.Covers(now) {
		return c, err
	}
	return content{}, social.Errorf(social.NotFound, "the reported file has been replaced")
}

// messageInstead returns the message with an ID that was given as that of a post, which was not found. The two look alike.
func (s *Service) messageInstead(ctx context.Context, id string, err error) (content, bool) {
	if social.KindOf(err) != social.NotFound {
		return content{}, false
	}
	c, err := s.findItem(ctx, social.Item{Message: id}, "", false)
	return c, err == nil
}

// namesContent reports whether the target is a post or an item, which may be deleted.
func (m target) namesContent() bool { return m.post != "" || m.item != social.Item{} }

func (m target) isAbout(post string, item social.Item) bool {
	return m.namesContent() && (post == m.post || post == m.postAsNamed) && item == m.item
}

// isNamedByReport reports whether the target is what its report is about, so that the moderator has seen that report's
// copy of it.
func (m target) isNamedByReport() bool {
	return m.report.ID != "" && (!m.namesContent() || m.isAbout(m.report.Post, m.report.Item))
}

// hasShown reports whether an action on the target concerns all files of another report about it.
func (m target) hasShown(r social.Report) bool {
	shown := fileIDs(m.content.asPost(), complaint{})
	switch { // as in shownFiles
	case m.onlyFile != "":
		shown = []string{m.onlyFile}
	case m.isNamedByReport():
		shown = fileIDs(social.Post{}, m.report)
	case m.post != "" || len(shown) == 0:
		return true
	}
	return !slices.ContainsFunc(r.Media, func(url string) bool { return !slices.Contains(shown, social.MediaOf(url)) })
}
