package accountarchive

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// Mastodon's archive has the profile in actor.json, the posts in outbox.json, their files, and the URIs of
// bookmarked and liked posts. Where the result names a line, that is the number of an item in one of these.

// importArchive imports Mastodon's archive. It leaves out reposts and likes of others' posts, which would notify them.
func (im *importer) importArchive(ctx context.Context, r io.Reader, format string) error {
	u := &unpacked{temporary: temporary{dir: im.Dir}}
	defer u.remove()
	if err := u.read(r, format); err != nil {
		return err
	}
	o, err := im.readOutbox(u)
	if err == nil {
		err = im.archivedProfile(ctx, u)
	}
	for i := 0; err == nil && i < len(o.posts); i += batch {
		im.advance(ctx, i, len(o.posts))
		err = im.archivedPosts(ctx, u, o, o.posts[i:min(i+batch, len(o.posts))])
	}
	if err != nil {
		return err
	}
	err = im.archivedMarks(ctx, u, o, social.MarkBookmark, func(uri string) error { return im.bookmark(ctx, uri) })
	err = cmp.Or(err, im.archivedMarks(ctx, u, o, social.MarkLike, func(string) error {
		im.skip(string(social.MarkLike), social.SkipNotImportable, "liking would notify the author", im.line)
		return nil
	}))
	im.done.Complete = err == nil
	return err
}

// archivedMarks imports the bookmarks or the likes of the archive's own posts, and passes the others to foreign.
func (im *importer) archivedMarks(
	ctx context.Context, u *unpacked, o outbox, mark social.MarkKind, foreign func(uri string) error,
) error {
	return u.eachItem(string(mark)+"s.json", func(number int, item []byte) error {
		var uri string
		_ = json.Unmarshal(item, &uri) // then it is not found
		if im.line = number; o.ids[uri] == "" {
			return foreign(uri)
		}
		if queueItem(im, &im.pendingMarks[slices.Index(marks[:], mark)], markLine{Post: o.ids[uri]}) {
			return im.flushMarks(ctx)
		}
		return nil
	})
}

func (im *importer) archivedProfile(ctx context.Context, u *unpacked) error {
	im.line = 1
	var document []byte
	file, err := u.open("actor.json")
	if err == nil {
		defer file.Close()
		document, _ = io.ReadAll(io.LimitReader(text.ToUTF8(file), activitypub.MaxDocument)) // then it is malformed
	}
	actor, _ := activitypub.Parse(document)
	if !actor.IsActor() {
		im.skip(typeProfile, social.SkipMalformed, "actor.json is missing or damaged", im.line)
		return nil
	}
	plain := func(html string) string {
		return activitypub.Text(html, activitypub.TextOptions{Mention: qualified(actor)})
	}
	fields := []social.ProfileField{}
	for _, f := range actor.Attachments {
		if value := activitypub.Line(plain(f.Value)); f.Type == "PropertyValue" && f.Name != "" && value != "" && len(fields) < social.MaxProfileFields {
			fields = append(fields, social.ProfileField{Name: cut(f.Name, social.MaxFieldName), Value: cut(value, social.MaxFieldValue)})
		}
	}
	profile := social.User{
		DisplayName: cut(activitypub.Line(actor.Name), social.MaxDisplayName), Bio: cut(plain(actor.Summary), social.MaxBio), Fields: &fields,
		Locked: actor.Locked, Bot: actor.Is("Service"), Undiscoverable: !actor.Discoverable, Unindexed: !actor.Indexable,
	}
	var pictures struct{ Icon, Image struct{ URL string } }
	_ = json.Unmarshal(document, &pictures) // then it has none
	for url, path := range map[*string]string{&profile.Avatar: pictures.Icon.URL, &profile.Header: pictures.Image.URL} {
		if path == "" {
			continue
		}
		m, err := im.archivedFile(ctx, u, path, activitypub.Attachment{})
		if *url, im.files[m.ID] = m.URL, m; err != nil {
			return err
		}
	}
	return im.setProfile(ctx, profileLine{User: profile})
}

// cut shortens a text to a number of characters.
func cut(s string, most int) string {
	if chars := []rune(s); len(chars) > most {
		return string(chars[:most-1]) + "…"
	}
	return s
}

// qualified returns the function that writes the mentions in an object with their domains. Without that, they
// would name members of this community.
func qualified(o *activitypub.Object) func(href, label string) string {
	return func(href, label string) string {
		switch {
		case !strings.HasPrefix(label, "@") || activitypub.Host(href) == "":
			return ""
		case strings.Count(label, "@") > 1:
			return label
		}
		for _, t := range o.Tags {
			if t.Type == "Mention" && strings.HasPrefix(t.Name, label+"@") && activitypub.SameOrigin(t.Href, href) {
				return t.Name
			}
		}
		return label + "@" + activitypub.Host(href)
	}
}

// archivedFile uploads a file of an archive. It returns the zero Media for one that it reports as skipped.
func (im *importer) archivedFile(ctx context.Context, u *unpacked, path string, a activitypub.Attachment) (m social.Media, _ error) {
	file, err := u.openMedia(path)
	if errors.Is(err, fs.ErrNotExist) {
		im.skip(typeFile, social.SkipMalformed, fmt.Sprintf("the archive lacks %.200q", path), im.line)
		return m, nil
	} else if err != nil {
		return m, damaged(path, err)
	}
	defer file.Close()
	m, err = im.Media.Upload(ctx, im.who, archivedContent{file, path}, cut(a.Name, social.MaxDescription))
	if err == nil && len(a.Focus) == 2 && (social.Focus{X: a.Focus[0], Y: a.Focus[1]}).Check() == nil {
		m, err = im.Media.Update(ctx, im.who, m.ID, social.MediaChange{Focus: &social.Focus{X: a.Focus[0], Y: a.Focus[1]}})
	}
	switch kind := social.KindOf(err); {
	case err == nil:
		im.done.Files++
	case !errors.Is(err, errUnpacksTooLarge) && (kind == social.Invalid || kind == social.TooLarge):
		im.skip(typeFile, social.SkipInvalid, err.Error(), im.line)
		return social.Media{}, nil
	}
	return m, err
}

// archivedContent marks the errors of a file as the archive's fault.
type archivedContent struct {
	from io.Reader
	path string
}

func (c archivedContent) Read(p []byte) (int, error) {
	n, err := c.from.Read(p)
	if !errors.Is(err, io.EOF) {
		err = damaged(c.path, err)
	}
	return n, err
}

// archivedPosts imports a batch of posts. It looks up the posts of others that public ones reply to or quote.
func (im *importer) archivedPosts(ctx context.Context, u *unpacked, o outbox, some []outboxPost) error {
	var notes []archivedNote
	var referred []string
	for _, p := range some {
		n, err := o.load(p)
		if err != nil {
			return err
		}
		if exists, err := im.Posts.HasImported(ctx, im.who, o.ids[n.ID]); err != nil {
			return err
		} else if exists { // so that a repeated import uploads nothing
			im.skip(typePost, social.SkipExists, "", n.number)
			continue
		}
		notes = append(notes, n)
		for _, uri := range []string{n.InReplyTo, n.Quote.Of} {
			if uri != "" && o.ids[uri] == "" && n.visibility().Open() {
				referred = append(referred, uri)
			}
		}
	}
	others := im.findPosts(ctx, referred)
	for _, n := range notes {
		p := n.translate(func(uri string) string { return cmp.Or(o.ids[uri], others[uri]) })
		im.line = n.number
		for i, path := range n.files {
			m, err := im.archivedFile(ctx, u, path, n.Attachments[i])
			if err != nil {
				return err
			}
			if m.ID != "" {
				p.Media = append(p.Media, m)
			}
		}
		queueItem(im, &im.pendingPosts, social.ArchivedPost{Post: p})
	}
	return im.flushPosts(ctx)
}

func (n archivedNote) visibility() social.Visibility { return n.Visibility(n.Author + "/followers") }

// translate returns the post without its media. idOf returns the id of another post, or "".
func (n archivedNote) translate(idOf func(uri string) string) social.Post {
	p := social.Post{
		ID: idOf(n.ID), Visibility: n.visibility(), ContentWarning: n.Warning(), Sensitive: n.Sensitive, Language: n.Language, Quote: idOf(n.Quote.Of),
	}
	p.Text = text.Lines(activitypub.Text(n.Content, activitypub.TextOptions{Mention: qualified(n.Object), HasQuote: p.Quote != ""}))
	// Hometown has a property for a post that is not federated, and glitch-soc ends its text with an eye.
	p.LocalOnly = n.LocalOnly || strings.HasSuffix(strings.TrimSuffix(p.Text, "\ufe0f"), "👁")
	if p.Visibility.Open() {
		p.QuotePolicy = n.QuotePolicy(n.Author + "/followers")
	}
	if n.InReplyTo != "" {
		p.ReplyTo = cmp.Or(idOf(n.InReplyTo), archivedID(n.InReplyTo, n.Published)) // a missing parent is reported
	}
	if n.Poll != nil {
		p.Poll = &social.Poll{Multiple: n.Poll.Multiple, EndsAt: cmp.Or(n.Poll.Ends, n.Published), Voters: n.Poll.Voters}
		for _, option := range n.Poll.Options {
			p.Poll.Options = append(p.Poll.Options, social.PollOption{Text: option.Name})
		}
	}
	return p
}
