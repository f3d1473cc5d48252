package frommastodon

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/services/transfer/takeover"
	"grapevine/services/transfer/takeover/oldids"
	"grapevine/store"
)

// profileColumns are those of a profile, for the account a.
const profileColumns = `a.id, {{account "a"}} as account, a.display_name, a.note, a.fields, a.locked, a.actor_type, a.discoverable, a.also_known_as,
	{{column "a" "accounts" "indexable" "false"}} as indexable, {{account "moved"}} as moved_to, a.silenced_at, a.sensitized_at, a.hide_collections,
	{{column "a" "accounts" "trendable" "true"}} is false
		{{if has "follow_recommendation_suppressions"}} or a.id in (select account_id from follow_recommendation_suppressions) {{end}} as unrecommended,
	coalesce(a.suspended_at, {{column "a" "accounts" "requested_deletion_at" "null"}}) as suspended_at,
	row(a.avatar_file_name, a.avatar_content_type, a.avatar_file_size, a.avatar_storage_schema_version, a.avatar_remote_url) as avatar,
	row(a.header_file_name, a.header_content_type, a.header_file_size, a.header_storage_schema_version, a.header_remote_url) as header`

// keyColumn is the private key of the local account a, and the fragment of its URI.
const keyColumn = `{{if has "keypairs.local_fragment"}} coalesce((select row_to_json(row(private_key, local_fragment)) from keypairs k
		where k.account_id = a.id and k.type = 0 and not k.revoked and coalesce(k.expires_at > {{now}}, true) order by k.id limit 1), row_to_json(row(a.private_key)))
	{{else}} row(a.private_key) {{end}} as key`

// memberKeys are the keys of a table with a record for each member.
const memberKeys = `(select distinct account_id as id from users) members`

func accountTables() []table {
	return []table{{
		name: "instance actor", needs: "accounts", keys: `(select 1 as id) one`, hasSecrets: true, build: from((*Migration).instanceActor),
		query: `select 1 as id, ` + keyColumn + ` from accounts a where a.id = -99 and {{chunk "1::bigint"}}`,
	}, {
		name: "members", needs: "users", keys: memberKeys, skips: "whose account is missing or belongs to another server", hasSecrets: true, build: from((*Migration).member),
		query: `select ` + profileColumns + `, ` + keyColumn + `, ` + credentialColumns + `, ` + preferenceColumns + `,
				{{naming "a.id"}} as naming, a.memorial, u.approved, u.disabled, role.permissions, request.text as reason, strikes.all as strikes,
				{{column "role" "user_roles" "require_2fa" "false"}} as needs_factor,
				{{if has "notification_policies"}} a.id in (select account_id from notification_policies) {{else}} null {{end}} as has_policy
			from accounts a join (select distinct on (account_id) * from users where {{chunk "account_id"}} order by account_id, id) u on u.account_id = a.id
				left join accounts moved on moved.id = a.moved_to_account_id left join user_roles role on role.id = u.role_id
				left join (select user_id, min(text) as text from user_invite_requests group by 1) request on request.user_id = u.id and not u.approved
				left join (select target_account_id, json_object_agg(action, row(id, created_at) order by id) as all from account_warnings w
					where action is not null and id > 0 and ` + overruledAt("w") + ` is null and {{chunk "target_account_id"}} group by 1) strikes on strikes.target_account_id = a.id
				` + credentialJoins + preferenceJoin + `
			where a.domain is null and {{chunk "a.id"}}`,
	}, {
		name: "deleted members", needs: "users", keys: `accounts a where domain is null and id > 0 and not {{member "a.id"}}`, build: from((*Migration).deletedMember),
		query: `select a.id, {{account "a"}} as account, {{naming "a.id"}} as naming from accounts a where domain is null and not {{member "a.id"}} and {{chunk "a.id"}}`,
	}, remoteAccountTable(), serverTable()}
}

type profile struct {
	Account            accountRef
	DisplayName        string `json:"display_name"`
	Note               string
	Fields             lenient[[]profileField] // early releases stored other things than a list
	Locked             bool
	ActorType          string `json:"actor_type"`
	Discoverable       bool
	Indexable          bool
	Aliases            flat[string]      `json:"also_known_as"`
	MovedTo            accountRef        `json:"moved_to"`
	SilencedAt         stamp             `json:"silenced_at"`
	SuspendedAt        stamp             `json:"suspended_at"`
	SensitizedAt       stamp             `json:"sensitized_at"`
	Strikes            map[int]parentRef // a member's latest warning of each action that was not overruled
	Disabled, Memorial bool
	Avatar             picture
	Header             picture

	HideCollections bool `json:"hide_collections"`
	Unrecommended   bool // by moderators
}

type profileField struct {
	Name, Value loose
	VerifiedAt  loose `json:"verified_at"`
}

func (p profile) fields() (all []social.ProfileField) {
	for _, f := range p.Fields.Value {
		if f.Name+f.Value != "" {
			all = append(all, social.ProfileField{Name: string(f.Name), Value: string(f.Value)})
		}
	}
	return all
}

// verifiedLinks returns the field with the links that Mastodon has verified.
func (p profile) verifiedLinks() store.FieldValue {
	var links []social.VerifiedLink
	for _, f := range p.Fields.Value {
		if at, err := time.Parse(time.RFC3339, string(f.VerifiedAt)); err == nil {
			link := string(f.Value)
			if p.Account.isRemote() {
				link = activitypub.Text(link, activitypub.TextOptions{Inline: true})
			}
			links = append(links, social.VerifiedLink{URL: link, VerifiedAt: at.UTC()})
		}
	}
	return schema.VerifiedLinks(links)
}

// fit shortens a profile that could not be stored. Leaving it out would take all of the account with it.
func (p *profile) fit(r *record) {
	p.Aliases, p.Fields.Value = firstOf(r, "accounts with more than %d aliases", 20, p.Aliases), firstOf(r, "accounts with more than %d profile fields", 20, p.Fields.Value)
	short := []*string{&p.DisplayName}
	for i := range p.Aliases {
		short = append(short, &p.Aliases[i])
	}
	for i := range p.Fields.Value {
		short = append(short, (*string)(&p.Fields.Value[i].Name), (*string)(&p.Fields.Value[i].Value))
	}
	r.shorten("profiles", 2000, short...)
	r.shorten("profiles", maxText/2, &p.Note)
}

// picture is an avatar, a header or an emoji.
type picture struct {
	Name           string `json:"f1"`
	Type           string `json:"f2"`
	Size           int64  `json:"f3"`
	StorageVersion int    `json:"f4"`
	RemoteURL      string `json:"f5"`
}

// addPicture adds a picture of an account or of the community, and returns it. Only an animated one needs its still version.
func (r *record) addPicture(owner, folder string, number int64, p picture, withStill bool) social.Media {
	original, still := pathOf(folder, number, "original", p.Name), ""
	if withStill || p.Type == "image/gif" {
		still = pathOf(folder, number, "static", asPNG(p.Name))
	}
	id := social.UnnumberedID(slotOf(owner), social.TimeOf(owner), original)
	r.undoWith(store.Mutation{Key: schema.File(id), Op: store.Remove})
	return r.addFile(schema.Medium{Media: social.Media{ID: id, Type: p.Type, Size: p.Size}, Owner: owner}, owner, original, still)
}

type privateKey struct {
	PEM  string `json:"f1"`
	Name string `json:"f2"`
}

func (k privateKey) name() string {
	if !isPlain(k.Name) {
		return ""
	}
	return k.Name
}

// addKey gives an account its key. Without one it gets a new key, which other servers have to fetch.
func (m *Migration) addKey(r *record, user, name string, key privateKey) {
	switch der, err := m.privateKey(key.PEM); {
	case key.PEM == "":
		r.notes = append(r.notes, noteOn("@"+name, "accounts without a private key get a new one"))
	case err != nil:
		r.notes = append(r.notes, noteOn("@"+name, "accounts whose private key is damaged get a new one"))
	default:
		r.Key = &takeover.Key{User: user, DER: der}
	}
}

func (m *Migration) instanceActor(in struct{ Key privateKey }, r *record) error {
	r.add(schema.PutForeign(schema.ForeignAccount, social.Operators, schema.ForeignEntry{KeyName: in.Key.name()}))
	m.addKey(r, social.Operators, "instance actor", in.Key)
	return nil
}

type member struct {
	profile
	credentials
	storedPreferences
	Key         privateKey
	Naming      *naming
	Approved    bool
	Permissions int64
	Reason      string // for signing up
	NeedsFactor bool   `json:"needs_factor"` // for the role
	HasPolicy   bool   `json:"has_policy"`   // for notifications
}

func (m *Migration) member(in member, r *record) error {
	a, chosen := in.Account, in.preferences()
	var renaming record
	spelled := renaming.username(a, in.Naming)
	in.fit(r)
	r.shorten("applications", maxText/2, &in.Reason)
	u := social.User{ID: a.id(), Username: strings.ToLower(spelled), DisplayName: in.DisplayName, Bio: text.Lines(in.Note)}
	if !in.Approved || !in.Confirmed {
		u.Standing = social.Pending
	}
	r.add(store.Mutation{Key: schema.User(u.ID), Op: store.Put, Value: schema.EncodeUser(u)})
	r.undoWith(schema.UserRemoval(u)...)
	r.include(renaming)
	fields := set(
		schema.Flag(schema.FieldLocked, in.Locked), schema.Flag(schema.FieldBot, in.ActorType == "Service" || in.ActorType == "Application"),
		schema.Flag(schema.FieldPending, u.Standing == social.Pending),
		schema.Aliases((*[]string)(&in.Aliases)), in.verifiedLinks(), schema.Text(schema.FieldMovedTo, in.MovedTo.id()), schema.Text(schema.FieldRole, string(r.addRole(in, u.ID))),
	)
	fields = slices.Concat(fields, r.privacy(in, chosen), r.postingDefaults(in, chosen))
	if u.Username != spelled {
		fields = append(fields, schema.Text(schema.FieldSpelledName, spelled))
	}
	if extra := in.fields(); len(extra) > 0 {
		fields = append(fields, store.FieldValue{ID: schema.FieldProfile, Value: schema.EncodeProfile(extra)})
	}
	for _, p := range []struct {
		picture
		folder string
		field  uint8
	}{{in.Avatar, "accounts/avatars", schema.FieldAvatar}, {in.Header, "accounts/headers", schema.FieldHeader}} {
		if p.Name != "" {
			added := r.addPicture(u.ID, p.folder, a.Number, p.picture, false)
			r.put(schema.ProfilePicture(u.ID, added.ID), nil)
			fields = append(fields, schema.Text(p.field, added.URL))
		}
	}
	fields = append(fields, r.addStanding(in.profile)...)
	r.Rows[0].Fields = fields
	if u.Standing == social.Pending {
		if !in.Confirmed {
			in.Reason = strings.TrimSpace(in.Reason + "\n\nThe email address was never confirmed.")
		}
		r.own(schema.FileReport(social.Report{
			ID: u.ID, Kind: social.ReportSignUp, State: social.ReportOpen, CreatedAt: a.Created.Time, User: u.ID, Username: spelled, Comment: u.Bio,
			Reason: in.Reason,
		})...)
	}
	if !in.HasPolicy {
		m.addImpliedPolicy(r, u.ID, chosen)
	}
	r.nameMember(a, in.Naming, in.Key.name())
	r.claim(u.Username, u.ID)
	a.Username = spelled
	m.addCredentials(r, a, in.credentials)
	m.addKey(r, u.ID, a.Username, in.Key)
	return nil
}

// nameMember makes a member's number and paths stand for it.
func (r *record) nameMember(a accountRef, n *naming, keyName string) {
	id := a.id()
	path, ours := "/users/"+a.Username, schema.ForeignEntry{Path: social.ActorsPath + id, HasNamesakes: n != nil}
	r.add(schema.PutForeign(schema.ForeignAccount, r.name(), schema.ForeignEntry{ID: id, Path: a.path(), KeyName: keyName}), oldids.PutPath(social.ActorsPath+r.name(), ours.Path))
	if n == nil || !n.IsShadowed {
		r.add(schema.PutForeign(schema.ForeignPath, strings.ToLower(path), ours))
	}
	if n != nil && !n.LosesPath {
		r.add(schema.PutForeign(schema.ForeignExactPath, path, ours))
	}
}

func (r *record) claim(username, user string) {
	r.add(store.Mutation{Key: schema.Name(username), Op: store.Put, Value: []byte(user)})
}

// username returns a member's name here.
func (r *record) username(a accountRef, n *naming) string {
	if n == nil || n.Substitute == "" {
		return a.Username
	}
	r.notes = append(r.notes, noteOn("@"+a.Username+" to @"+n.Substitute, "renamed: members whose username another has, or is not valid; they can also log in with their email address"))
	if n.LosesPath {
		r.notes = append(r.notes, noteOn("@"+n.Substitute, "members whose URI another has, or is not valid, get a new one; their followers on other servers must follow again"))
	}
	notice := social.Notice{Kind: social.NoticeRenamed, At: social.TimeOf(a.id()), OldUsername: fmt.Sprintf("%.100s", a.Username), NewUsername: n.Substitute}
	r.put(schema.Notice(a.id(), a.id()), schema.EncodeNotice(notice))
	return n.Substitute
}

// deletedMember keeps the name of a deleted account from being used again, as Mastodon does.
func (*Migration) deletedMember(in struct {
	Account accountRef
	Naming  *naming
}, r *record,
) error {
	a := in.Account
	a.IsDeleted = false // for its id
	if r.nameMember(a, in.Naming, ""); in.Naming == nil || in.Naming.Substitute == "" {
		r.claim(a.Username, a.id())
	} else {
		r.noteAccount(a, "deleted members whose username another has, or is not valid, do not keep it")
	}
	r.add(store.Mutation{Key: schema.Departed(a.id()), Op: store.Put})
	return nil
}
