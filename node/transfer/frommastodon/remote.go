package frommastodon

import (
	"cmp"
	"maps"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// emojiIn returns the column with the custom emoji in a text of the remote account a.
func emojiIn(text string) string {
	return `case when a.domain is not null and (` + text + `) ~ ':\w+:' then (select json_agg(row(shortcode, image_remote_url) order by shortcode) from custom_emojis
		where domain = a.domain and not disabled and shortcode = any (array(select (regexp_matches(` + text + `, ':(\w+)(?=:)', 'g'))[1]))) end as emoji`
}

type remoteEmoji []struct {
	Shortcode string `json:"f1"`
	URL       string `json:"f2"`
}

func (all remoteEmoji) tags() (tags []activitypub.Tag) {
	for _, e := range all {
		tags = append(tags, activitypub.Tag{Type: "Emoji", Name: e.Shortcode, Href: https(e.URL)})
	}
	return tags
}

// https returns a URL if it is one that a document of another server may have, and otherwise "".
func https(url string) string {
	if activitypub.Host(url) == "" {
		return ""
	}
	return url
}

// withinBlock returns the condition that the domain of a is that of a block, or below it.
func withinBlock(block string) string {
	return `right('.' || lower(a.domain), length(` + block + `.domain) + 1) = '.' || lower(` + block + `.domain)`
}

// strictestQuery returns a strictest for each URI in a chunk. The count makes a record change when another row with its URI goes.
// If an account is limited or suspended with its domain, Mastodon gives it the time of the block.
var strictestQuery = `select uri, count(*), bool_or(locked) as locked, min(sensitized_at) as sensitized_at, bool_or(hide_collections) as hide_collections,
		bool_and(discoverable is true) as discoverable, bool_and({{column "a" "accounts" "indexable" "false"}} is true) as indexable,
		min(silenced_at) filter (where not domain_silenced) as silenced_at, bool_or(domain_silenced) as domain_silenced,
		min(suspended_at) filter (where not domain_suspended and suspension_origin is distinct from 1) as suspended_at, bool_or(domain_suspended) as domain_suspended,
		bool_or(suspended_at is not null and suspension_origin = 1) as suspended_there
	from (select a.*, limited.id is not null as domain_silenced, suspended.id is not null as domain_suspended from accounts a
		left join domain_blocks limited on limited.created_at = a.silenced_at and limited.severity = 0 and ` + withinBlock("limited") + `
		left join domain_blocks suspended on suspended.created_at = a.suspended_at and suspended.severity = 1 and ` + withinBlock("suspended") + `
		where a.domain is not null and uri in (select uri from accounts where uri <> '' and {{chunk "id"}})) a group by uri`

// strictest has the restrictions of all rows with one URI. They are one account here, and any of them may be written last.
type strictest struct {
	Count                           int
	Locked, Discoverable, Indexable bool

	HideCollections bool  `json:"hide_collections"`
	SilencedAt      stamp `json:"silenced_at"`
	SuspendedAt     stamp `json:"suspended_at"`
	SensitizedAt    stamp `json:"sensitized_at"`
	SuspendedThere  bool  `json:"suspended_there"`
	DomainSuspended bool  `json:"domain_suspended"`
	DomainSilenced  bool  `json:"domain_silenced"`
}

func remoteAccountTable() table {
	return table{
		name: "accounts of other servers", needs: "accounts", keys: `accounts where domain is not null`, skips: orphans, build: from((*Migration).remoteAccount),
		query: `select ` + profileColumns + `, a.url, a.inbox_url, a.shared_inbox_url, a.outbox_url, a.followers_url, a.featured_collection_url, a.public_key,
				{{column "a" "accounts" "following_url" "null"}} as following_url, row_to_json(strictest) as strictest,
				stats.followers_count, stats.following_count, stats.statuses_count, followers.count as local_followers,
				{{if has "keypairs"}} keys.keys {{else}} null {{end}} as keys, ` + emojiIn(`concat(a.display_name, ' ', a.note, ' ', a.fields)`) + `
			from accounts a left join accounts moved on moved.id = a.moved_to_account_id left join account_stats stats on stats.account_id = a.id
				left join (` + strictestQuery + `) strictest on strictest.uri = a.uri
				left join (select target_account_id, count(*) from follows where {{chunk "target_account_id"}} group by 1) followers on followers.target_account_id = a.id
				{{if has "keypairs"}} left join (select account_id, json_object_agg(uri, public_key order by id) as keys from keypairs
					where type = 0 and not revoked and uri is not null and {{chunk "account_id"}} group by 1) keys on keys.account_id = a.id {{end}}
			where a.domain is not null and {{chunk "a.id"}}`,
	}
}

type remoteAccount struct {
	profile
	URL            string
	Inbox          string `json:"inbox_url"`
	SharedInbox    string `json:"shared_inbox_url"`
	Outbox         string `json:"outbox_url"`
	Followers      string `json:"followers_url"`
	Following      string `json:"following_url"`
	Featured       string `json:"featured_collection_url"`
	PublicKey      string `json:"public_key"`
	Keys           map[string]string
	Emoji          remoteEmoji
	FollowerCount  int `json:"followers_count"`
	FollowingCount int `json:"following_count"`
	PostCount      int `json:"statuses_count"`
	LocalFollowers int `json:"local_followers"`
	Strictest      strictest
}

// actor returns the document from which Mastodon would have made an account.
func (in remoteAccount) actor() *activitypub.Object {
	a, s := in.Account, in.Strictest
	o := &activitypub.Object{
		ID: a.URI, Type: cmp.Or(in.ActorType, "Person"), Username: a.Username, Name: in.DisplayName, Summary: in.Note, URL: https(in.URL), Published: a.Created.Time,
		Inbox: cmp.Or(https(in.Inbox), a.URI+"/inbox"), SharedInbox: https(in.SharedInbox), Outbox: https(in.Outbox), Followers: https(in.Followers),
		Following: https(in.Following), Featured: https(in.Featured), Aliases: in.Aliases, Tags: in.Emoji.tags(),
		Locked: s.Locked, Discoverable: s.Discoverable && !in.Unrecommended, Indexable: s.Indexable, Suspended: s.SuspendedThere,
		Icon: activitypub.Attachment{URL: https(in.Avatar.RemoteURL)}, Image: activitypub.Attachment{URL: https(in.Header.RemoteURL)},
	}
	keys := map[string]string{}
	if maps.Copy(keys, in.Keys); in.PublicKey != "" { // if it has another name, it is fetched when it is first used
		keys[a.URI+"#main-key"] = in.PublicKey
	}
	for id, key := range keys {
		o.Keys = append(o.Keys, activitypub.Key{ID: id, PEM: key})
	}
	for _, f := range in.fields() {
		o.Attachments = append(o.Attachments, activitypub.Attachment{Type: "PropertyValue", Name: f.Name, Value: f.Value})
	}
	return o
}

func (m *Migration) remoteAccount(in remoteAccount, r *record) error {
	if in.Account.id() == "" {
		return leftOut("without an https URI")
	}
	if in.fit(r); in.Strictest.Count > 1 {
		r.note("merged: accounts of other servers that have the same URI")
	}
	o := in.actor()
	if !o.IsActor() {
		o.Type = "Person"
	}
	u, actor, pictures, err := m.translator.Account(o)
	if err != nil { // its posts and follows need it, and its next update corrects the name
		o.Username = "user" + r.name()
		r.note("renamed: accounts of other servers whose username is not valid")
		u, actor, pictures, err = m.translator.Account(o)
	}
	if err != nil {
		return leftOut("whose address is not valid")
	}
	if address, ok := text.SpelledAddress(in.Account.address()); ok { // its domain may differ from the host
		u.Username = address
	}
	u.CreatedAt, r.isShared = cmp.Or(in.Account.Created.Time, m.began), true // Mastodon may have it twice
	r.put(schema.User(u.ID), schema.EncodeUser(social.User{Username: u.Name()}))
	r.put(schema.Credential(u.ID), schema.EncodeCredential(u.Name(), ""))
	r.put(schema.Alias(u.ID, u.Name()), nil)
	r.add(schema.PutForeign(schema.ForeignNumber, u.ID, schema.ForeignEntry{Number: r.number}))
	r.numbers(schema.ForeignAccount, u.ID)
	for _, f := range pictures {
		switch f.URL {
		case u.Avatar:
			r.addRemotePicture(u.ID, "accounts/avatars", in.Avatar, f)
		case u.Header:
			r.addRemotePicture(u.ID, "accounts/headers", in.Header, f)
		default:
			r.add(f.Use(u.ID, schema.ProfilePicture(u.ID, f.ID))...)
		}
	}
	var domain social.Standing
	s := in.Strictest
	if s.DomainSuspended {
		domain = social.Suspended
	} else if s.DomainSilenced {
		domain = social.Silenced
	}
	in.SilencedAt, in.SuspendedAt, in.SensitizedAt = s.SilencedAt, s.SuspendedAt, s.SensitizedAt
	fields := append(schema.RemoteUser(u, actor), set(
		schema.Text(schema.FieldDomainStanding, string(domain)), schema.Text(schema.FieldMovedTo, in.MovedTo.id()), schema.Flag(schema.FieldPrivateFollows, s.HideCollections), in.verifiedLinks(),
	)...)
	fields = append(fields, r.addStanding(in.profile)...)
	if in.FollowerCount+in.FollowingCount+in.PostCount > 0 {
		fields = append(fields, schema.TotalsField(schema.AccountTotals{
			Followers: schema.Total{Reported: in.FollowerCount, Members: in.LocalFollowers}, Following: in.FollowingCount, Posts: in.PostCount,
		}))
	}
	r.Rows[0].Fields = fields
	return nil
}

// addRemotePicture adds an avatar or a header that is fetched when somebody looks at it.
func (r *record) addRemotePicture(user, folder string, p picture, f schema.RemoteFile) {
	if p.Name != "" { // apps know the URL of Mastodon's copy
		r.nameFile(f.ID, pathOf(cached(folder, p.StorageVersion), r.number, "original", p.Name), "")
	}
	r.own(f.Use(user, schema.ProfilePicture(user, f.ID))...)
}

// serverTable lists the servers of all accounts, by the first of each.
func serverTable() table {
	const servers = `(select min(id) as id, domain, min(uri) as uri from accounts where domain is not null and uri like 'https://%' group by domain) servers`
	return table{
		name: "other servers", needs: "follows", keys: servers, query: `select * from ` + servers + ` where {{chunk "id"}}`,
		build: from(func(_ *Migration, in struct{ Domain, URI string }, r *record) error {
			host := activitypub.Host(in.URI)
			put := store.Mutation{Key: schema.Server(host), Op: store.Put}
			if in.Domain != host {
				put.Fields = []store.FieldValue{schema.Text(schema.FieldAddressDomain, in.Domain)}
			}
			r.isShared = true
			r.add(put)
			return usable(host)
		}),
	}
}
