package accountarchive

import (
	"context"
	"slices"
	"strings"

	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// relation is a kind of relation to other accounts, with its pending lines.
type relation struct {
	kind    string
	act     action
	taken   *int
	pending pending[personLine]
}

// action imports a line about the account with the id other.
type action func(ctx context.Context, other string, l personLine) error

// newRelations returns the relations in the order in which they are flushed at the end.
func (im *importer) newRelations() []*relation {
	who, me := im.who, im.who.User
	plain := func(do func(ctx context.Context, who social.Identity, ref, other string) error) action {
		return func(ctx context.Context, other string, _ personLine) error { return do(ctx, who, me, other) }
	}
	follow := func(ctx context.Context, other string, l personLine) error {
		return im.Graph.FollowWith(ctx, who, me, other, l.FollowPatch)
	}
	return []*relation{
		{kind: typeFollowing, taken: &im.done.Following, act: follow},
		{kind: typeRequest, taken: &im.done.Requests, act: follow},
		{kind: typeFriend, taken: &im.done.Friends, act: func(ctx context.Context, other string, _ personLine) error {
			_, err := im.Graph.Befriend(ctx, who, me, other)
			return err
		}},
		{kind: typeBlock, taken: &im.done.Blocks, act: plain(im.Graph.Block)},
		{kind: typeMute, taken: &im.done.Mutes, act: im.mute},
		{kind: typeFeatured, taken: &im.done.Featured, act: plain(im.Graph.Feature)},
		{kind: typeNote, taken: &im.done.Notes, act: func(ctx context.Context, other string, l personLine) error {
			return im.Graph.SetNote(ctx, who, me, other, l.Note)
		}},
		{kind: typeDismissed, taken: &im.done.Dismissed, act: plain(im.Graph.DismissSuggestion)},
	}
}

// mute mutes an account. An export neither shortens a mute that exists, nor lets its notifications through.
func (im *importer) mute(ctx context.Context, other string, l personLine) error {
	now, err := im.Graph.RelationsTo(ctx, im.who, []string{other})
	if err != nil {
		return err
	}
	if is := now[0].Mute; now[0].Muting && im.table == nil {
		l.KeepNotifications = l.KeepNotifications && is.KeepNotifications
		if is.ExpiresAt == nil || l.ExpiresAt != nil && is.ExpiresAt.After(*l.ExpiresAt) {
			l.ExpiresAt = is.ExpiresAt
		}
	}
	return im.Graph.MuteWith(ctx, im.who, im.who.User, other, l.MuteOptions)
}

func (im *importer) relationOf(kind string) *relation {
	return im.relations[slices.IndexFunc(im.relations, func(r *relation) bool { return r.kind == kind })]
}

// relate handles a line that describes a relation.
func (im *importer) relate(ctx context.Context, kind string, b []byte) error {
	r := im.relationOf(kind)
	if queueLine(im, &r.pending, kind, b, func(l personLine) personLine {
		l.person = im.withAddress(l.person)
		return l
	}) {
		return im.flushPeople(ctx, r)
	}
	return nil
}

func (im *importer) flushPeople(ctx context.Context, r *relation) error {
	if r.kind == typeFeatured { // only followed accounts can be featured
		if err := im.flushPeople(ctx, im.relationOf(typeFollowing)); err != nil {
			return err
		}
	}
	people := make([]person, len(r.pending.items))
	for i, l := range r.pending.items {
		people[i] = l.person
	}
	ids, err := im.localIDs(ctx, people)
	if err != nil {
		return err
	}
	reasons := make([]string, len(ids))
	for i, id := range ids {
		switch id {
		case "":
			reasons[i] = social.SkipNoSuchUser
		case im.who.User:
			reasons[i] = social.SkipYourself
		default:
			if reasons[i], err = skipReason(r.act(ctx, id, r.pending.items[i]), social.SkipNoSuchUser); err != nil {
				return err
			}
		}
	}
	finishBatch(im, &r.pending, r.kind, reasons, r.taken)
	return nil
}

// skipReason returns the reason for skipping an item that failed with err, or an error that ends
// the import. absent is the reason for NotFound.
func skipReason(err error, absent string) (reason string, _ error) {
	switch social.KindOf(err) {
	case social.NotFound:
		return absent, nil
	case social.Invalid, social.Forbidden, social.Conflict:
		return social.SkipInvalid, nil
	}
	return "", err
}

// flushMarks imports the marks after the posts, which may be among the marked ones.
func (im *importer) flushMarks(ctx context.Context) (err error) {
	if err := im.flushPosts(ctx); err != nil {
		return err
	}
	for n, taken := range [len(marks)]*int{&im.done.Likes, &im.done.Bookmarks, &im.done.Pins, &im.done.Threads} {
		reasons := make([]string, len(im.pendingMarks[n].items))
		mark := func(id string) error { return im.Posts.ImportMark(ctx, marks[n], im.who, id) }
		for i, l := range im.pendingMarks[n].items {
			if reasons[i], err = skipReason(im.onPost(ctx, l.Post, l.URI, mark), social.SkipNoSuchPost); err != nil {
				return err
			}
		}
		finishBatch(im, &im.pendingMarks[n], string(marks[n]), reasons, taken)
	}
	return nil
}

// list imports a list immediately, since there are few and their members come next.
func (im *importer) list(ctx context.Context, l social.List) error {
	made, err := im.Lists.Import(ctx, im.who, l)
	if made {
		im.done.Lists++
	} else if err == nil {
		im.skip(typeList, social.SkipExists, "", im.line)
	}
	return err
}

// member is an account in a list of an archive.
type member struct {
	list string
	person
}

func (im *importer) flushMembers(ctx context.Context) error {
	people := make([]person, len(im.pendingMembers.items))
	for i, m := range im.pendingMembers.items {
		people[i] = m.person
	}
	ids, err := im.localIDs(ctx, people)
	if err != nil {
		return err
	}
	reasons := make([]string, len(ids))
	for i, id := range ids {
		if reasons[i], err = im.add(ctx, im.pendingMembers.items[i].list, id); err != nil {
			return err
		}
	}
	finishBatch(im, &im.pendingMembers, typeMember, reasons, &im.done.Members)
	return nil
}

// add adds a user to a list of an archive, or returns the reason for skipping the user.
func (im *importer) add(ctx context.Context, list, user string) (reason string, err error) {
	if user == "" {
		return social.SkipNoSuchUser, nil
	}
	id, err := im.Lists.Imported(ctx, im.who, list)
	if err != nil {
		return skipReason(err, social.SkipNoSuchList)
	}
	return skipReason(im.Lists.Add(ctx, im.who, id, user), social.SkipNoSuchUser)
}

// localIDs returns the ids of people in this cluster, "" for an unknown one. A member who only has the same username
// as somebody in another community is a stranger.
func (im *importer) localIDs(ctx context.Context, people []person) ([]string, error) {
	if len(people) == 0 {
		return nil, nil
	}
	ids, names, own := make([]string, len(people)), make([]string, len(people)), im.hosts(ctx)
	for i, p := range people {
		if _, isID := social.SlotOf(p.ID); isID && !social.IsRemote(p.ID) {
			ids[i] = p.ID
		} else {
			names[i] = social.FoldName(p.memberName(own))
		}
	}
	users, err := im.Users.GetMany(ctx, ids)
	if err != nil {
		return nil, err
	}
	known := map[string]bool{}
	for _, u := range users {
		known[u.ID] = true
	}
	byName, err := im.Users.IDs(ctx, names)
	if err != nil {
		return nil, err
	}
	for i := range ids {
		if !known[ids[i]] {
			ids[i] = byName[i]
		}
	}
	im.findRemote(ctx, people, ids)
	return ids, nil
}

// memberName returns the username of a person whom a file names as a member of the community at some hosts, or "".
// A name with neither a host nor an id is one that somebody has typed, and so means a member.
func (p person) memberName(hosts []string) string {
	if typed := strings.TrimPrefix(p.name(), "@"); p.ID == "" && !strings.Contains(typed, "@") {
		return typed
	}
	name, _ := text.LocalName(p.name(), hosts...)
	return name
}
