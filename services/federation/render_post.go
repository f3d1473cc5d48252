package federation

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"grapevine/crdt/hlc"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// address returns the audience of a post or repost by a member, given the accounts that it is for.
func (u uris) address(p social.Post, accounts []string) (to, cc []string) {
	followers := u.followersURI(p.Author)
	switch p.Visibility {
	case social.Public:
		return []string{activitypub.Public}, append([]string{followers}, accounts...)
	case social.Unlisted:
		return []string{followers}, append([]string{activitypub.Public}, accounts...)
	case social.Followers:
		return []string{followers}, append([]string{}, accounts...)
	}
	return append([]string{}, accounts...), []string{}
}

// related returns the parent or the quoted post of a member's post. It is the zero post if that is gone,
// or if the post would reveal it to people who may not see it.
func (c renderer) related(ctx context.Context, p social.Post, id string) (social.Post, error) {
	if id == "" {
		return social.Post{}, nil
	}
	other, err := c.posts.Inspect(ctx, id)
	if err != nil || other.LocalOnly || other.Origin == nil && p.Visibility.Open() && !other.Visibility.Open() {
		return social.Post{}, unlessRefused(err)
	}
	return other, nil
}

// addressees returns the ids of the accounts that a member's post is meant to notify. Other servers let
// those see a post, so for a private one they are only its recipients.
func addressees(p, parent social.Post) []string {
	if !p.Visibility.Open() {
		return p.Recipients()
	}
	if parent.Visibility.Open() && parent.Author != p.Author && !slices.Contains(p.Mentions, parent.Author) {
		return append(slices.Clip(p.Mentions), parent.Author)
	}
	return p.Mentions
}

// note returns the document of a member's post.
func (c renderer) note(ctx context.Context, p social.Post) (doc, error) {
	parent, err := c.related(ctx, p, p.ReplyTo)
	if err != nil {
		return nil, err
	}
	quoted, err := c.related(ctx, p, p.Quote)
	if err == nil {
		p.Sensitive, err = c.posts.IsSensitive(ctx, &p)
	}
	if err != nil {
		return nil, err
	}
	addressed := addressees(p, parent)
	if !p.Visibility.Open() {
		blocked, err := c.graph.Blocked(ctx, p.Author, addressed)
		if err != nil {
			return nil, err
		}
		addressed = slices.DeleteFunc(slices.Clone(addressed), func(id string) bool { return blocked[id] })
	}
	accounts, err := c.users.GetMany(ctx, slices.Compact(slices.Sorted(slices.Values(slices.Concat(addressed, p.Mentions, []string{p.Author, cmp.Or(quoted.Author, p.Author)})))))
	if err != nil {
		return nil, err
	}
	names, tags, uris := map[string]string{}, c.emojiTags(ctx, p.Texts()...), []string(nil)
	for _, u := range accounts {
		if names[u.ID] = u.Username; slices.Contains(addressed, u.ID) {
			name := "@" + u.Username
			if u.Origin == nil {
				name += "@" + c.handleDomain()
			}
			tags, uris = append(tags, doc{"type": "Mention", "href": c.userURI(u), "name": name}), append(uris, c.userURI(u))
		}
	}
	if names[p.Author] == "" {
		return nil, social.Errorf(social.NotFound, "there is no post %s", p.ID)
	}
	for _, tag := range p.Tags {
		tags = append(tags, doc{"type": "Hashtag", "href": c.tagURL(tag), "name": "#" + tag})
	}
	entities := slices.Clone(p.Entities)
	for i, e := range entities {
		entities[i].Username = names[e.User]
	}
	id, html := c.postURI(p.ID), c.html(accounts)
	attachments, originals := c.attachments(ctx, p)
	content := html.Content(p.Text, p.HTML, entities) + html.Paragraphs(originals, text.Entities(originals))
	d := doc{
		"id": id, "type": "Note", "attributedTo": c.actorURI(p.Author), "url": c.profileURL(names[p.Author]) + "/" + p.ID, "published": timestamp(p.CreatedAt),
		"sensitive": p.Sensitive || p.ContentWarning != "", "tag": tags, "attachment": attachments, "interactionPolicy": c.interactionPolicy(p, uris),
		"replies": doc{"id": id + "/replies", "type": "Collection", "first": id + "/replies?page=first"},
	}
	d["to"], d["cc"] = c.address(p, uris)
	d["actor"] = d["attributedTo"] // as in Pleroma; Activity-Relay looks for the author there
	if quoted.ID != "" {
		content += html.QuoteLink(c.addQuote(d, p, quoted, names[quoted.Author]))
	}
	if d["content"] = content; p.Language != "" {
		d["contentMap"] = doc{p.Language: content}
	}
	if p.ContentWarning != "" {
		d["summary"] = p.ContentWarning // ActivityStreams says HTML, but Mastodon shows it as plain text
	}
	if at := p.UpdatedAt(); !at.IsZero() {
		d["updated"] = timestamp(at)
	}
	if parent.ID != "" {
		d["inReplyTo"] = c.objectURI(parent)
	}
	return d, cmp.Or(c.addGroup(ctx, d, p), c.addPoll(ctx, d, p))
}

// addQuote adds a quote to the document of a post, and returns the URL of the quoted post's page.
func (c renderer) addQuote(d doc, p, quoted social.Post, author string) string {
	uri := c.objectURI(quoted)
	d["quote"], d["quoteUri"], d["_misskey_quote"] = uri, uri, uri
	if quoted.Origin == nil {
		d["quoteAuthorization"] = c.approvalURI(quoted.ID, p.ID)
		return c.profileURL(cmp.Or(author, "_")) + "/" + quoted.ID
	}
	if p.QuoteApproval != "" {
		d["quoteAuthorization"] = p.QuoteApproval
	}
	return quoted.Origin.URL
}

func (c renderer) interactionPolicy(p social.Post, mentioned []string) doc {
	allowed := c.actorURI(p.Author)
	switch {
	case !p.Visibility.Open():
	case p.QuotePolicy == "":
		allowed = activitypub.Public
	case p.QuotePolicy == social.QuoteFollowers:
		allowed = c.followersURI(p.Author)
	}
	policy := doc{"canQuote": doc{"automaticApproval": []string{allowed}}}
	if p.ReplyPolicy != "" {
		repliers := append([]string{c.actorURI(p.Author)}, mentioned...)
		if p.ReplyPolicy == social.ReplyFollowers {
			repliers = append(repliers, c.followersURI(p.Author))
		}
		policy["canReply"] = doc{"automaticApproval": repliers, "always": repliers} // older versions of GoToSocial read the latter
	}
	return policy
}

// addPoll turns the document of a post with a poll into a Question, with the current votes.
func (c renderer) addPoll(ctx context.Context, d doc, p social.Post) error {
	if p.Poll == nil {
		return nil
	}
	counted, err := c.posts.Get(ctx, as(p.Author), p.ID)
	if err != nil || counted.Poll == nil {
		return err
	}
	poll, options := counted.Poll, []doc{}
	for _, o := range poll.Options {
		options = append(options, doc{"type": "Note", "name": o.Text, "replies": doc{"type": "Collection", "totalItems": o.Votes}})
	}
	d["type"], d["endTime"], d["votersCount"] = "Question", timestamp(poll.EndsAt), poll.Voters
	if poll.Multiple {
		d["anyOf"] = options
	} else {
		d["oneOf"] = options
	}
	if poll.Closed {
		d["closed"] = d["endTime"]
	}
	return nil
}

// wrap returns the Create of a note or, if version is not zero, its Update.
func wrap(note doc, version hlc.Timestamp) doc {
	a := doc{"id": fmt.Sprint(note["id"], "/activity"), "type": "Create", "actor": note["attributedTo"], "published": note["published"], "to": note["to"], "cc": note["cc"], "object": note}
	if group, ok := note["audience"]; ok {
		a["audience"] = group
	}
	if version != 0 {
		a["id"], a["type"], a["published"] = fmt.Sprint(note["id"], "#updates/", version), "Update", timestamp(version.Time())
	}
	return a
}

// announce returns the activity of a member's repost, and the id of the original's author.
func (c renderer) announce(ctx context.Context, p social.Post) (doc, string, error) {
	original, err := c.posts.Inspect(ctx, p.RepostOf)
	if err != nil {
		return nil, "", err
	}
	author, err := c.users.Get(ctx, original.Author)
	if err != nil {
		return nil, "", err
	}
	var told []string
	if p.Visibility.Open() {
		told = []string{c.userURI(author)}
	}
	a := c.activity("Announce", p.Author, c.postURI(p.ID)+"/activity", c.objectURI(original))
	a["to"], a["cc"] = c.address(p, told)
	a["published"] = timestamp(p.CreatedAt)
	return a, author.ID, nil
}
