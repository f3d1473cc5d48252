package schema

import (
	"fmt"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// This file handles the stored forms of older releases: posts without a current FieldNamed,
// notifications stored as mentions, undecided posts, stored home timelines, and ended relations.

// setLegacyEntities is setEntities for a text that an earlier build parsed. The post keeps the
// hashtags and mentions found then. If it is not known which user a name referred to, the mention
// has no user.
func setLegacyEntities(p *social.Post, found []text.Entity, edited bool) {
	for _, tag := range text.FormerTags(p.Text) {
		if tag = text.FoldTag(tag); tag != "" && !slices.Contains(p.Tags, tag) {
			p.Tags = append(p.Tags, tag)
		}
	}
	if len(p.Mentions) == 0 {
		p.Entities = text.Resolve(found, nil)
		return
	}
	names := text.FormerNames(p.Text)
	if edited || len(names) != len(p.Mentions) { // some names matched no account
		p.Entities = found
		return
	}
	users := map[string]string{}
	for i, name := range names {
		users[name] = p.Mentions[i]
	}
	p.Entities = text.Resolve(found, users)
}

// Earlier releases stored three kinds of notification as mentions, with the real kind in FieldKind.
// They are still written that way, and read in both forms. Never add a kind here.
func isLegacyKind(kind social.NotificationKind) bool {
	return kind == social.NotifyQuote || kind == social.NotifyPoll || kind == social.NotifyEdit
}

// toLegacyKind returns the kind to store in a notification's value, and the fields of its row.
func toLegacyKind(kind social.NotificationKind) (social.NotificationKind, []store.FieldValue) {
	if isLegacyKind(kind) {
		return social.NotifyMention, []store.FieldValue{Text(FieldKind, string(kind))}
	}
	return kind, nil
}

// fromLegacyKind returns the real kind of a notification, given the one in its value.
func fromLegacyKind(stored social.NotificationKind, row crdt.Row) social.NotificationKind {
	if kind := social.NotificationKind(TextOf(row, FieldKind)); isLegacyKind(kind) {
		return kind
	}
	return stored
}

// legacyPreferencePrefix begins the keys of the preferences for the same three kinds. The keys of later kinds
// have it twice, because a release reads only as many rows as it has kinds.
const legacyPreferencePrefix = "~"

// legacyPreferenceName returns the name of a kind in the key of its preference.
func legacyPreferenceName(kind social.NotificationKind) string {
	switch {
	case isLegacyKind(kind):
		return legacyPreferencePrefix + string(kind)
	case social.NotificationInfo(kind).Code >= social.NotificationInfo(social.NotifyNewPost).Code:
		return legacyPreferencePrefix + legacyPreferencePrefix + string(kind)
	}
	return string(kind)
}

// IsStoredHome reports whether a family belongs to the home timelines that releases up to rules version 4
// stored. Nothing reads them any longer, and timeline.Sweeper removes them.
func IsStoredHome(f store.Family) bool {
	switch f {
	case FamilyHome, FamilyHomeState, FamilyHighFollower, FamilyMerged, FamilyPaused, FamilyPausedFollower:
		return true
	}
	return false
}

// Home is the key of a post's entry in a home timeline that an earlier release has stored.
func Home(reader, post string) store.Key { return pair(FamilyHome, reader, post) }

// EndedSources returns the rows whose earlier births a row of FamilyEnded ends. Its value is 1 for the other account's
// agreement to be friends, and 2 for its follow too.
func EndedSources(e store.Entry) ([]store.Key, error) {
	value, err := birthValue(e.Row)
	if err != nil {
		return nil, err
	}
	user, rest, _ := Split(e.Key)
	other, _, _ := Split(store.Key{Sort: rest})
	switch string(value) {
	case "\x01":
		return []store.Key{Agreed(other, user)}, nil
	case "\x02":
		return []store.Key{Agreed(other, user), Following(other, user), Applied(other, user)}, nil
	}
	return nil, fmt.Errorf("%w: ending %x", ErrMalformed, value)
}

// Releases up to 0.7.0 accepted a post whose author's defaults were unreachable. It is undecided: stored as a direct
// post to nobody, with FieldUndecided. Fan-out adds FieldDecided, which replaces the audience in both of its rows.

// Undecided returns the widest visibility that the post of an author post row may get, or "" if it has its own.
func Undecided(row crdt.Row) social.Visibility {
	if IsSet(row, FieldDecided) {
		return ""
	}
	return social.Visibility(TextOf(row, FieldUndecided))
}

// decision is the Document in FieldDecided.
type decision struct {
	Visibility social.Visibility `json:"visibility"`
	Mentions   []string          `json:"mentions,omitempty"`
	To         []string          `json:"to,omitempty"`
}

// Decide returns the mutations that give an undecided post the visibility, mentions and recipients of p.
func Decide(p social.Post) []store.Mutation {
	decided := store.FieldValue{ID: FieldDecided, Value: Document(decision{p.Visibility, p.Mentions, p.To})}
	return []store.Mutation{
		{Key: Post(p.ID), Op: store.Update, Fields: []store.FieldValue{decided}},
		{Key: AuthorPost(p.Author, p.ID), Op: store.Update, Fields: append(NewAuthorPost(p, "").Fields, decided)},
	}
}

// DecideLocalOnly returns the mutations that give a post with FieldMayBeLocal its author's default.
func DecideLocalOnly(author, id string, localOnly bool) []store.Mutation {
	decided := Flag(FieldLocalOnly, localOnly)
	return []store.Mutation{
		{Key: Post(id), Op: store.Update, Fields: []store.FieldValue{decided}},
		{Key: AuthorPost(author, id), Op: store.Update, Fields: []store.FieldValue{decided, Flag(FieldMayBeLocal, false)}},
	}
}

// applyDecision sets the audience of p if its post or author post row has FieldDecided.
func applyDecision(p *social.Post, row crdt.Row) error {
	f, ok := row.Field(FieldDecided)
	if !ok {
		return nil
	}
	var d decision
	if err := decodeDocument(f.Value, &d); err != nil {
		return err
	}
	if d.Visibility.Validate() != nil {
		return fmt.Errorf("%w: visibility %q", ErrMalformed, d.Visibility)
	}
	p.Visibility, p.Mentions, p.To = d.Visibility, d.Mentions, d.To
	return nil
}
