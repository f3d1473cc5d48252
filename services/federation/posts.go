package federation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/posts"
	"grapevine/services/social"
	"grapevine/store"
)

// Limits of a remote post. Those of texts are in bytes.
const (
	maxText, maxExcerpt, maxWarning = 24_000, 600, 2000
	maxMentions                     = 50
	maxFiles                        = 8
	// quietAge is the age from which a post that was fetched notifies nobody.
	quietAge = time.Hour
	// mentionTimeout limits the fetching of the accounts that a post mentions.
	mentionTimeout = 3 * time.Second
)

// arrival says how a post has reached the community.
type arrival struct {
	fetched bool // it was not delivered by its author
	depth   int  // the number of posts that were fetched on the way to it
}

// storePost stores or updates a post that came from its own server.
func (c community) storePost(ctx context.Context, o *activitypub.Object, how arrival) (social.Post, error) {
	if !o.IsPost() || !activitypub.SameOrigin(o.ID, o.Author) {
		return social.Post{}, social.Errorf(social.NotFound, "%.100q is not a post by an account of its server", o.ID)
	}
	author, err := c.account(ctx, o.Author)
	if err != nil {
		return social.Post{}, err
	}
	r := posts.RemotePost{Post: social.Post{Author: author.ID, Visibility: visibilityOf(o, author)}}
	r.Quiet = how.fetched && c.cfg.Now().Sub(o.Published) > quietAge
	mentions, err := c.mentionsOf(ctx, o, r.Visibility)
	if err != nil {
		return r.Post, err
	}
	r.Mentions = mentions.ids
	if err := c.checkWanted(ctx, author, r.Post); err != nil {
		return r.Post, err
	}
	parent, parentErr := c.parentOf(ctx, o, author, how.depth)
	if parentErr != nil && !isRefusal(parentErr) && !isUnreachable(parentErr) {
		return r.Post, parentErr
	}
	quoted, revoked, err := c.quotedBy(ctx, o, r.Post, how.depth)
	if err != nil {
		return r.Post, err
	}
	r.ReplyTo, r.ReplyToAuthor, r.Quote = parent.ID, parent.Author, quoted.ID
	c.translate(&r, o, author, mentions)
	p, err := c.posts.Receive(ctx, r)
	if err != nil {
		return p, err
	}
	if revoked && p.Quote != "" {
		return p, c.posts.DetachQuote(ctx, p.ID, p.Quote)
	}
	for _, referred := range []social.Post{parent, quoted} {
		if referred.ID != "" {
			err = errors.Join(err, c.addReaderOf(ctx, referred, author.ID))
		}
	}
	if parentErr != nil && p.ReplyTo == "" {
		err = errors.Join(err, c.awaitParent(ctx, p, o.InReplyTo, isUnreachable(parentErr), how.depth))
	}
	return p, errors.Join(err, c.adoptReplies(ctx, p))
}

// visibilityOf derives a visibility from the audience of a post or an activity, as Mastodon does.
func visibilityOf(o *activitypub.Object, author account) social.Visibility {
	switch {
	case slices.Contains(o.To, activitypub.Public):
		return social.Public
	case slices.Contains(o.CC, activitypub.Public):
		return social.Unlisted
	case slices.Contains(o.To, author.Followers) || slices.Contains(o.CC, author.Followers):
		return social.Followers
	}
	return social.Direct
}

// checkWanted refuses a post by a suspended account, and a private one that no member can read.
func (c community) checkWanted(ctx context.Context, author account, p social.Post) error {
	switch {
	case author.Standing.Hidden():
		return social.Errorf(social.Forbidden, "the account is %s", author.Standing)
	case p.Visibility.Open() || slices.ContainsFunc(p.Mentions, func(id string) bool { return !social.IsRemote(id) }):
		return nil
	case p.Visibility == social.Followers:
		// A request counts too, since the post may overtake its Accept.
		found, err := c.rows.ScanMany(schema.Everyone(ctx), schema.Of(schema.FamilyApplicant, author.ID, "", false, 1), schema.Of(schema.FamilyFollower, author.ID, "", false, 1),
			schema.Of(schema.FamilyAuthorPost, author.ID, "", false, 1))
		if err != nil || len(found[0])+len(found[1])+len(found[2]) > 0 {
			return err
		}
	}
	return social.Errorf(social.NotFound, "the post is not for any member")
}

// mentions are the accounts that a post mentions or is addressed to.
type mentions struct {
	ids    []string
	byLink map[string]social.User // by URI, by URL, and by name as the post writes it
}

// mentionsOf finds the accounts in a post's tags and, unless it is for everyone, the members in its audience.
// An account that cannot be fetched in time is left out.
func (c community) mentionsOf(ctx context.Context, o *activitypub.Object, v social.Visibility) (mentions, error) {
	m := mentions{byLink: map[string]social.User{}}
	fetching, cancel := context.WithTimeout(ctx, mentionTimeout)
	defer cancel()
	tags := slices.DeleteFunc(slices.Clone(o.Tags), func(t activitypub.Tag) bool { return t.Type != "Mention" })
	for _, uri := range slices.Concat(o.To, o.CC) {
		if !v.Open() && c.memberOf(uri) != "" {
			tags = append(tags, activitypub.Tag{Href: uri})
		}
	}
	for _, t := range tags {
		u, err := c.mentioned(ctx, fetching, t.Href)
		if unlessRefused(err) != nil {
			return m, err
		}
		if err != nil || len(m.ids) == maxMentions {
			continue
		}
		if !slices.Contains(m.ids, u.ID) {
			m.ids = append(m.ids, u.ID)
		}
		page := c.profileURL(u.Username)
		if u.Origin != nil {
			page = u.Origin.URL
		}
		m.byLink[t.Href], m.byLink[page], m.byLink[strings.ToLower(t.Name)] = u, u, u
	}
	delete(m.byLink, "")
	return m, nil
}

func (c community) mentioned(ctx, fetching context.Context, uri string) (social.User, error) {
	if name, ok := strings.CutPrefix(uri, c.base+"/@"); ok || c.memberOf(uri) != "" {
		return c.users.Get(ctx, cmp.Or(c.memberOf(uri), "@"+name))
	}
	a, err := c.stored(ctx, social.RemoteID(uri))
	if isUnknown(err) && fetching.Err() == nil {
		if fetched, failed := c.account(fetching, uri); failed == nil {
			return fetched.User, nil
		}
	}
	return a.User, err
}

// translate sets the content of a post.
func (c community) translate(r *posts.RemotePost, o *activitypub.Object, author account, m mentions) {
	r.Origin, r.CreatedAt, r.Sensitive, r.QuotePolicy = originOf(o), o.Published, o.Sensitive, quotePolicyOf(o, author)
	if o.Updated.After(o.Published) {
		r.EditedAt = &o.Updated
	}
	r.Language, _ = social.ParseLanguage(o.Language)
	r.Origin.Emoji, r.Emoji = emojiOf(author.ID, o)
	r.Names = map[string]string{}
	for _, u := range m.byLink {
		r.Names[u.Username] = u.ID
	}
	var links []string
	r.Files, links = filesOf(o, author.ID)
	r.Poll = pollOf(o.Poll, c.cfg.Now())
	content := activitypub.Text(o.Content, activitypub.TextOptions{HasQuote: r.Quote != "", Mention: func(href, label string) string {
		if u := cmp.Or(m.byLink[href], m.byLink[strings.ToLower(label)]); u.ID != "" {
			return "@" + u.Username
		}
		return ""
	}})
	title, summary := shorten(activitypub.Line(o.Name), maxExcerpt), plain(o.Summary, maxWarning)
	if o.IsNote() {
		r.ContentWarning = activitypub.Line(summary)
	} else {
		content = shorten(cmp.Or(summary, content), maxExcerpt)
	}
	if !o.IsNote() || len(content) > maxText || o.Poll != nil && r.Poll == nil {
		links = append(links, r.Origin.URL)
	}
	if r.Quote == "" && o.Quote.Of != "" && !strings.Contains(o.Content, "quote-inline") {
		links = append(links, o.Quote.Of)
	}
	if strings.HasPrefix(content, title) {
		title = ""
	}
	r.Text = paragraphs(title, shorten(content, maxText))
	links = slices.DeleteFunc(slices.Compact(links), func(link string) bool { return strings.Contains(r.Text, link) })
	r.Text = paragraphs(r.Text, strings.Join(links, "\n"), missingHashtags(r.Text, o.Tags))
}

func paragraphs(all ...string) string {
	return strings.Join(slices.DeleteFunc(all, func(s string) bool { return s == "" }), "\n\n")
}

// missingHashtags returns the hashtags that a post lists, but does not have in its text.
func missingHashtags(s string, tags []activitypub.Tag) string {
	has, missing := text.Tags(s), []string{}
	for _, t := range tags {
		if tag := text.FoldTag(t.Name); t.Type == "Hashtag" && tag != "" && !slices.Contains(has, tag) && len(has) < text.MaxTags {
			has, missing = append(has, tag), append(missing, "#"+strings.TrimLeft(t.Name, "#＃﹟"))
		}
	}
	return strings.Join(missing, " ")
}

// filesOf returns the images, video and audio of a post, and the URLs of its other attachments.
func filesOf(o *activitypub.Object, author string) (files []schema.RemoteFile, links []string) {
	attachments := o.Attachments
	if picture := cmp.Or(o.Image.URL, o.Icon.URL); !o.IsNote() && len(attachments) == 0 && picture != "" {
		attachments = []activitypub.Attachment{{Type: "Image", URL: picture}}
	}
	for _, a := range attachments {
		m := social.Media{Type: mediaTypeOf(a), Width: a.Width, Height: a.Height, Description: shorten(activitypub.Line(a.Name), 4*social.MaxDescription)}
		if len(a.BlurHash) >= 6 && !strings.ContainsFunc(a.BlurHash, func(r rune) bool { return r <= '"' || r > '~' }) {
			m.BlurHash = a.BlurHash
		}
		if len(a.Focus) == 2 && (social.Focus{X: a.Focus[0], Y: a.Focus[1]}).Check() == nil {
			m.Focus = &social.Focus{X: a.Focus[0], Y: a.Focus[1]}
		}
		switch {
		case a.URL == "" || slices.ContainsFunc(files, func(f schema.RemoteFile) bool { return f.Source == a.URL }):
		case m.Type == "" || len(files) == maxFiles:
			links = append(links, a.URL)
		default:
			files = append(files, schema.NewRemoteFile(author, o.ID, a.URL, m))
		}
	}
	return files, links
}

// mediaTypeOf returns what an attachment claims to be, or "" unless that is an image, video or audio. Its
// content is checked when it is fetched.
func mediaTypeOf(a activitypub.Attachment) string {
	kind, subtype, _ := strings.Cut(strings.ToLower(a.MediaType), "/")
	fallback := map[string]string{"image": "image/jpeg", "video": "video/mp4", "audio": "audio/mpeg"}
	switch {
	case strings.HasPrefix(subtype, "svg"):
		return ""
	case fallback[kind] != "" && shortcode.MatchString(subtype):
		return kind + "/" + subtype
	}
	return cmp.Or(fallback[kind], fallback[strings.ToLower(a.Type)])
}

// pollOf translates a poll. It returns nil if there is none, or if it has more options than polls here can have.
func pollOf(q *activitypub.Poll, now time.Time) *social.Poll {
	if q == nil || len(q.Options) > social.MaxOptions {
		return nil
	}
	p := &social.Poll{Multiple: q.Multiple, EndsAt: cmp.Or(q.Ends, time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)), Voters: q.Voters}
	if q.Closed {
		p.EndsAt = earliest(p.EndsAt, now.UTC())
	}
	sum := 0
	for _, option := range q.Options {
		p.Options, sum = append(p.Options, social.PollOption{Text: option.Name, Votes: option.Votes}), sum+option.Votes
	}
	if p.Voters == 0 || !p.Multiple {
		p.Voters = sum
	}
	return p
}

// knownPost returns the post with a URI, of a member or not, without fetching. Nobody on another server
// can refer to a local-only post.
func (c community) knownPost(ctx context.Context, uri string) (social.Post, error) {
	id := c.ownPost(uri)
	if id == "" {
		return c.posts.ByURI(ctx, uri)
	}
	p, err := c.posts.Inspect(ctx, id)
	if err == nil && (p.LocalOnly || p.RepostOf != "") {
		return social.Post{}, social.Errorf(social.NotFound, "there is no post %s", id)
	}
	return p, err
}

// post returns the post with a URI, and fetches it unless it is stored.
func (c community) post(ctx context.Context, uri string, depth int) (social.Post, error) {
	if c.ownPost(uri) == "" {
		if err := c.admit(uri); err != nil {
			return social.Post{}, err
		}
	}
	p, err := c.knownPost(ctx, uri)
	if social.KindOf(err) != social.NotFound || c.ownPost(uri) != "" || depth > maxDepth {
		return p, err
	}
	p, _, err = c.refreshPost(ctx, uri, depth)
	return p, err
}

// refreshPost fetches a post and stores it, or deletes it if its server says that it is gone.
func (c community) refreshPost(ctx context.Context, uri string, depth int) (social.Post, *activitypub.Object, error) {
	o, err := c.fetch(ctx, uri)
	if errors.Is(err, errGone) {
		if p, unknown := c.posts.ByURI(ctx, uri); unknown == nil {
			err = cmp.Or(c.posts.Retract(ctx, p.Author, uri), err)
		}
	}
	if err != nil {
		return social.Post{}, nil, err
	}
	p, err := c.storePost(ctx, o, arrival{true, depth})
	return p, o, err
}

// refreshKnownPost is refreshPost for a post that is stored.
func (c community) refreshKnownPost(ctx context.Context, uri string) (social.Post, *activitypub.Object, error) {
	if p, err := c.posts.ByURI(ctx, uri); err != nil {
		return p, nil, err
	}
	return c.refreshPost(ctx, uri, 0)
}

// addReaders records that remote accounts have one of the members' posts.
func (c community) addReaders(ctx context.Context, post string, users []string) error {
	keys := make([]store.Key, len(users))
	for i, user := range users {
		keys[i] = schema.RemoteReader(post, user)
	}
	rows, err := c.rows.GetMany(ctx, keys)
	if err != nil {
		return fmt.Errorf("read the readers of post %s: %w", post, err)
	}
	var ms []store.Mutation
	for i, row := range rows {
		if !row.Exists() {
			ms = append(ms, store.Mutation{Key: keys[i], Op: store.Put})
		}
	}
	if len(ms) == 0 {
		return nil
	}
	return c.write(ctx, ms...)
}
