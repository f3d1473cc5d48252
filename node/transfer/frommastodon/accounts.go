package frommastodon

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/services/transfer/takeover"
	"grapevine/services/transfer/takeover/oldids"
	"grapevine/store"
)

// profileColumns are those of a profile, for the account a.
const profileColumns = `a.id, {{account "a"}} as account, a.display_name, a.note, a.fields, a.locked, a.actor_type, a.discoverable, a.also_known_as,
	{{column "a" "accounts" "indexable" "false"}} as indexable, {{account "moved"}} as moved_to, a.silenced_at, a.hide_collections,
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
const memberKeys = `(select account_id as id from users) members`

func accountTables() []table {
	return []table{{
		name: "instance actor", needs: "accounts", keys: `(select 1 as id) one`, hasSecrets: true, build: from((*Migration).instanceActor),
		query: `select 1 as id, ` + keyColumn + ` from accounts a where a.id = -99 and {{chunk "1::bigint"}}`,
	}, {
		name: "members", needs: "users", keys: memberKeys, hasSecrets: true, build: from((*Migration).member),
		query: `select ` + profileColumns + `, ` + keyColumn + `, a.memorial, a.sensitized_at is not null as sensitized,
				u.email, u.encrypted_password, u.confirmed_at is not null as confirmed, u.approved, u.disabled, u.otp_required_for_login, u.otp_backup_codes, u.consumed_timestep,
				{{column "u" "users" "otp_secret" "null"}} as otp_secret, {{column "u" "users" "encrypted_otp_secret" "null"}} as encrypted_otp_secret,
				{{column "u" "users" "encrypted_otp_secret_iv" "null"}} as otp_iv, {{column "u" "users" "encrypted_otp_secret_salt" "null"}} as otp_salt,
				u.id in (select user_id from webauthn_credentials) as has_security_key, role.permissions, request.text as reason, suspension.text as suspension,
				{{column "role" "user_roles" "require_2fa" "false"}} as needs_factor, ` + preferenceColumns + `,
				{{if has "notification_policies"}} a.id in (select account_id from notification_policies) {{else}} null {{end}} as has_policy
			from accounts a join users u on u.account_id = a.id left join accounts moved on moved.id = a.moved_to_account_id left join user_roles role on role.id = u.role_id
				left join (select user_id, min(text) as text from user_invite_requests group by 1) request on request.user_id = u.id and not u.approved
				left join (select distinct on (target_account_id) target_account_id, text from account_warnings where action = 4000 and {{chunk "target_account_id"}}
					order by target_account_id, id desc) suspension on suspension.target_account_id = a.id` + preferenceJoin + `
			where a.domain is null and {{chunk "a.id"}}`,
	}, {
		name: "deleted members", needs: "users", keys: `accounts a where domain is null and id > 0 and not exists (select from users where account_id = a.id)`, build: from((*Migration).deletedMember),
		query: `select a.id, {{account "a"}} as account from accounts a where domain is null and not exists (select from users where account_id = a.id) and {{chunk "a.id"}}`,
	}, remoteAccountTable(), serverTable()}
}

type profile struct {
	Account      accountRef
	DisplayName  string `json:"display_name"`
	Note         string
	Fields       json.RawMessage // early releases stored other things than a list
	Locked       bool
	ActorType    string `json:"actor_type"`
	Discoverable bool
	Indexable    bool
	Aliases      []string   `json:"also_known_as"`
	MovedTo      accountRef `json:"moved_to"`
	SilencedAt   stamp      `json:"silenced_at"`
	SuspendedAt  stamp      `json:"suspended_at"`
	Avatar       picture
	Header       picture

	HideCollections bool `json:"hide_collections"`
	Unrecommended   bool // by moderators
}

func (p profile) fields() (all []social.ProfileField) {
	_ = json.Unmarshal(p.Fields, &all) // anything else means none
	return all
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

// addKey gives an account its key. Without one it gets a new key, which other servers have to fetch.
func (m *Migration) addKey(r *record, user, name string, key privateKey) error {
	if key.PEM == "" {
		r.notes = append(r.notes, noteOn("@"+name, "accounts without a private key get a new one"))
		return nil
	}
	der, err := m.privateKey(key.PEM)
	if err != nil {
		return &Error{fmt.Errorf("the private key of @%s: %w", name, err), "give --env the file that this Mastodon runs with"}
	}
	r.Key = &takeover.Key{User: user, DER: der}
	return nil
}

func (m *Migration) instanceActor(in struct{ Key privateKey }, r *record) error {
	r.add(schema.PutForeign(schema.ForeignAccount, social.Operators, schema.ForeignEntry{KeyName: in.Key.Name}))
	return m.addKey(r, social.Operators, "instance actor", in.Key)
}

type member struct {
	profile
	credentials
	storedPreferences
	Key         privateKey
	Sensitized  bool
	Approved    bool
	Permissions int64
	Reason      string // for signing up
	Suspension  string // its reason
	NeedsFactor bool   `json:"needs_factor"` // for the role
	HasPolicy   bool   `json:"has_policy"`   // for notifications
}

func (m *Migration) member(in member, r *record) error {
	a, chosen := in.Account, in.preferences()
	u := social.User{ID: a.id(), Username: strings.ToLower(a.Username), DisplayName: in.DisplayName, Bio: text.Lines(in.Note)}
	if !in.Approved || !in.Confirmed {
		u.Standing = social.Pending
	}
	r.add(store.Mutation{Key: schema.User(u.ID), Op: store.Put, Value: schema.EncodeUser(u)})
	r.undoWith(schema.UserRemoval(u)...)
	fields := set(
		schema.Flag(schema.FieldLocked, in.Locked), schema.Flag(schema.FieldBot, in.ActorType == "Service" || in.ActorType == "Application"),
		schema.Flag(schema.FieldPending, u.Standing == social.Pending),
		schema.Aliases(&in.Aliases), schema.Text(schema.FieldMovedTo, in.MovedTo.id()), schema.Text(schema.FieldRole, string(r.addRole(in, u.ID))),
	)
	fields = slices.Concat(fields, r.privacy(in, chosen), r.postingDefaults(in, chosen))
	if u.Username != a.Username {
		fields = append(fields, schema.Text(schema.FieldSpelledName, a.Username))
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
	r.Rows[0].Fields = append(fields, r.addStanding(in.profile, in.Suspension)...)
	if u.Standing == social.Pending {
		if !in.Confirmed {
			in.Reason = strings.TrimSpace(in.Reason + "\n\nThe email address was never confirmed.")
		}
		r.own(schema.FileReport(social.Report{
			ID: u.ID, Kind: social.ReportSignUp, State: social.ReportOpen, CreatedAt: a.Created.Time, User: u.ID, Username: a.Username, Comment: u.Bio,
			Reason: in.Reason,
		})...)
	}
	if !in.HasPolicy {
		m.addImpliedPolicy(r, u.ID, chosen)
	}
	r.nameMember(a, in.Key.Name)
	m.addCredentials(r, a, in.credentials)
	return m.addKey(r, u.ID, a.Username, in.Key)
}

// nameMember claims a member's name, and makes its number and its paths stand for it.
func (r *record) nameMember(a accountRef, keyName string) {
	id := a.id()
	r.add(
		store.Mutation{Key: schema.Name(a.Username), Op: store.Put, Value: []byte(id)},
		schema.PutForeign(schema.ForeignAccount, r.name(), schema.ForeignEntry{ID: id, Path: a.path(), KeyName: keyName}),
		oldids.PutPath("/users/"+a.Username, social.ActorsPath+id), oldids.PutPath(social.ActorsPath+r.name(), social.ActorsPath+id),
	)
}

// deletedMember keeps the name of a deleted account from being used again, as Mastodon does.
func (*Migration) deletedMember(in struct{ Account accountRef }, r *record) error {
	r.nameMember(in.Account, "")
	r.add(store.Mutation{Key: schema.Departed(in.Account.id()), Op: store.Put})
	return nil
}

// addStanding returns the fields for what moderators have decided about an account.
func (r *record) addStanding(p profile, reason string) []store.FieldValue {
	fields := set(schema.Flag(schema.FieldSilenced, !p.SilencedAt.IsZero()))
	if p.SuspendedAt.IsZero() {
		return fields
	}
	user := p.Account.id()
	action := social.Action{
		ID: social.UnnumberedID(slotOf(user), p.SuspendedAt.Time, "suspension of "+user), Action: social.ActSuspend, CreatedAt: p.SuspendedAt.Time,
		Moderator: social.Operators, User: user, Username: p.Account.address(), Reason: cmp.Or(reason, "No reason was given."),
	}
	r.add(schema.PutAction(action))
	return append(fields, schema.Text(schema.FieldSuspended, action.ID))
}
