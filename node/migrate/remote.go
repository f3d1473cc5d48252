package migrate

import (
	"cmp"
	"maps"
	"strings"
	"time"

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

func remoteAccountTable() table {
	return table{
		name: "accounts of other servers", needs: "accounts", keys: `accounts where domain is not null`, build: from((*Migration).remoteAccount),
		query: `select ` + profileColumns + `, a.url, a.inbox_url, a.shared_inbox_url, a.outbox_url, a.followers_url, a.featured_collection_url, a.public_key,
				{{column "a" "accounts" "following_url" "null"}} as following_url, a.suspension_origin = 1 as suspended_there,
				a.suspended_at in (select created_at from domain_blocks) as domain_suspended, a.silenced_at in (select created_at from domain_blocks) as domain_silenced,
				{{if has "keypairs"}} keys.keys {{else}} null {{end}} as keys, ` + emojiIn(`concat(a.display_name, ' ', a.note, ' ', a.fields)`) + `
			from accounts a left join accounts moved on moved.id = a.moved_to_account_id
				{{if has "keypairs"}} left join (select account_id, json_object_agg(uri, public_key order by id) as keys from keypairs
					where type = 0 and not revoked and uri is not null and {{chunk "account_id"}} group by 1) keys on keys.account_id = a.id {{end}}
			where a.domain is not null and {{chunk "a.id"}}`,
	}
}

type remoteAccount struct {
	profile
	URL             string
	Inbox           string `json:"inbox_url"`
	SharedInbox     string `json:"shared_inbox_url"`
	Outbox          string `json:"outbox_url"`
	Followers       string `json:"followers_url"`
	Following       string `json:"following_url"`
	Featured        string `json:"featured_collection_url"`
	PublicKey       string `json:"public_key"`
	Keys            map[string]string
	Emoji           remoteEmoji
	SuspendedThere  bool `json:"suspended_there"`
	DomainSuspended bool `json:"domain_suspended"` // Mastodon gives such accounts the time of the domain's block
	DomainSilenced  bool `json:"domain_silenced"`
}

// actor returns the document from which Mastodon would have made an account.
func (in remoteAccount) actor() *activitypub.Object {
	a := in.Account
	o := &activitypub.Object{
		ID: a.URI, Type: cmp.Or(in.ActorType, "Person"), Username: a.Username, Name: in.DisplayName, Summary: in.Note, URL: https(in.URL), Published: a.Created.Time,
		Inbox: cmp.Or(https(in.Inbox), a.URI+"/inbox"), SharedInbox: https(in.SharedInbox), Outbox: https(in.Outbox), Followers: https(in.Followers),
		Following: https(in.Following), Featured: https(in.Featured), Aliases: in.Aliases, Tags: in.Emoji.tags(),
		Locked: in.Locked, Discoverable: in.Discoverable, Indexable: in.Indexable, Suspended: in.SuspendedThere && !in.SuspendedAt.IsZero(),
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
	o := in.actor()
	if !o.IsActor() {
		o.Type = "Person"
	}
	u, actor, pictures, err := m.translator.Account(o)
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
			u.Avatar = r.addRemotePicture(u.ID, "accounts/avatars", in.Avatar, f)
		case u.Header:
			u.Header = r.addRemotePicture(u.ID, "accounts/headers", in.Header, f)
		default:
			r.add(f.Use(u.ID, schema.ProfilePicture(u.ID, f.ID))...)
		}
	}
	var domain social.Standing
	if in.DomainSilenced {
		domain, in.SilencedAt = social.Silenced, stamp{}
	}
	if in.DomainSuspended {
		domain = social.Suspended
	}
	if in.DomainSuspended || in.SuspendedThere {
		in.SuspendedAt = stamp{}
	}
	fields := append(schema.RemoteUser(u, actor), set(schema.Text(schema.FieldDomainStanding, string(domain)), schema.Text(schema.FieldMovedTo, in.MovedTo.id()))...)
	fields = append(fields, r.addStanding(in.profile, "")...)
	r.Rows[0].Fields = fields
	return nil
}

// addRemotePicture adds an avatar or a header that is fetched when somebody looks at it, and returns its URL.
func (r *record) addRemotePicture(user, folder string, p picture, f schema.RemoteFile) string {
	if p.Name != "" { // apps know the URL of Mastodon's copy
		original := pathOf(cached(folder, p.StorageVersion), r.number, "original", p.Name)
		f = withID(f, social.UnnumberedID(slotOf(user), time.Time{}, original))
		r.nameFile(f.ID, original, "")
	}
	r.own(f.Use(user, schema.ProfilePicture(user, f.ID))...)
	return f.URL
}

// withID returns a file of another server under another id.
func withID(f schema.RemoteFile, id string) schema.RemoteFile {
	f.URL, f.PreviewURL = strings.Replace(f.URL, f.ID, id, 1), strings.Replace(f.PreviewURL, f.ID, id, 1)
	f.ID = id
	return f
}

// serverTable lists the servers that members have to do with. The others are listed when they are next heard of.
func serverTable() table {
	const servers = `(select min(a.id) as id, a.domain, min(a.uri) as uri from accounts a
		where a.domain is not null and (a.id in (select account_id from follows) or a.id in (select target_account_id from follows)) group by a.domain) servers`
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
