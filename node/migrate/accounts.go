package migrate

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"go.yaml.in/yaml/v3"

	"grapevine/services/foreign"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/services/takeover"
	"grapevine/store"
)

// profileColumns are those of a profile, for the account a.
const profileColumns = `a.id, {{account "a"}} as account, a.display_name, a.note, a.fields, a.locked, a.actor_type, a.discoverable, a.also_known_as,
	{{column "a" "accounts" "indexable" "false"}} as indexable, {{account "moved"}} as moved_to, a.silenced_at,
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
		query: `select ` + profileColumns + `, ` + keyColumn + `, a.hide_collections, a.memorial, a.sensitized_at is not null as sensitized,
				u.email, u.encrypted_password, u.confirmed_at is not null as confirmed, u.approved, u.disabled, u.otp_required_for_login, u.otp_backup_codes, u.consumed_timestep,
				{{column "u" "users" "otp_secret" "null"}} as otp_secret, {{column "u" "users" "encrypted_otp_secret" "null"}} as encrypted_otp_secret,
				{{column "u" "users" "encrypted_otp_secret_iv" "null"}} as otp_iv, {{column "u" "users" "encrypted_otp_secret_salt" "null"}} as otp_salt,
				u.id in (select user_id from webauthn_credentials) as has_security_key, role.permissions, request.text as reason, suspension.text as suspension,
				{{column "u" "users" "settings" "null"}} as settings, {{if has "settings.thing_id"}} old.settings {{else}} null {{end}} as old_settings,
				(select min(value) from settings s where var = 'noindex' and {{column "s" "settings" "thing_id" "null"}} is null) as default_noindex
			from accounts a join users u on u.account_id = a.id left join accounts moved on moved.id = a.moved_to_account_id left join user_roles role on role.id = u.role_id
				left join (select user_id, min(text) as text from user_invite_requests group by 1) request on request.user_id = u.id and not u.approved
				left join (select distinct on (target_account_id) target_account_id, text from account_warnings where action = 4000 and {{chunk "target_account_id"}}
					order by target_account_id, id desc) suspension on suspension.target_account_id = a.id
				{{if has "settings.thing_id"}} left join (select thing_id, json_object_agg(var, value order by var) as settings from settings
					where thing_type = 'User' and (var like 'default%' or var in ('noindex', 'interactions', 'hide_network')) group by 1) old on old.thing_id = u.id {{end}}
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
	Key             privateKey
	HideCollections bool `json:"hide_collections"`
	Sensitized      bool
	Approved        bool
	Permissions     int64
	Reason          string // for signing up
	Suspension      string // its reason
	Settings        string
	OldSettings     map[string]string `json:"old_settings"`
	DefaultNoIndex  string            `json:"default_noindex"`
}

// settings returns the member's settings: from JSON or, before 4.2, from rows of YAML.
func (in member) settings() map[string]any {
	all := map[string]any{"noindex": fromYAML(in.DefaultNoIndex)}
	_ = json.Unmarshal([]byte(in.Settings), &all) // without them, the defaults apply
	for name, value := range in.OldSettings {
		all[name] = fromYAML(value)
	}
	if nested, ok := all["interactions"].(map[string]any); ok {
		for name, value := range nested {
			all["interactions."+name] = value
		}
	}
	return all
}

// fromYAML returns the value of a setting, or nil.
func fromYAML(document string) (value any) {
	_ = yaml.Unmarshal([]byte(document), &value)
	return value
}

func textOf(setting any) string {
	s, _ := setting.(string)
	return s
}

func (m *Migration) member(in member, r *record) error {
	a, settings := in.Account, in.settings()
	u := social.User{ID: a.id(), Username: strings.ToLower(a.Username), DisplayName: in.DisplayName, Bio: text.Lines(in.Note)}
	if !in.Approved || !in.Confirmed {
		u.Standing = social.Pending
	}
	r.add(store.Mutation{Key: schema.User(u.ID), Op: store.Put, Value: schema.EncodeUser(u)})
	r.undoWith(schema.UserRemoval(u)...)
	visibility, language := visibilityNamed(textOf(settings["default_privacy"])), textOf(settings["default_language"])
	if visibility == "" && in.Locked {
		visibility = social.Followers
	}
	language, _ = social.ParseLanguage(language)
	fields := set(
		schema.Flag(schema.FieldLocked, in.Locked), schema.Flag(schema.FieldBot, in.ActorType == "Service" || in.ActorType == "Application"),
		schema.Flag(schema.FieldUndiscoverable, !in.Discoverable), schema.Flag(schema.FieldUnindexed, !in.Indexable || settings["noindex"] == true),
		schema.Flag(schema.FieldPrivateFollows, in.HideCollections || settings["hide_network"] == true), schema.Flag(schema.FieldPending, u.Standing == social.Pending),
		schema.Text(schema.FieldDefaultVisibility, string(visibility)), schema.Text(schema.FieldDefaultLanguage, language),
		schema.Flag(schema.FieldDefaultSensitive, settings["default_sensitive"] == true || in.Sensitized),
		schema.Text(schema.FieldDefaultQuotePolicy, string(social.QuotePolicy(textOf(settings["default_quote_policy"])).Limit())),
		schema.Aliases(&in.Aliases), schema.Text(schema.FieldMovedTo, in.MovedTo.id()), schema.Text(schema.FieldRole, string(r.addRole(in, u.ID))),
	)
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
	r.addOldPolicy(u.ID, settings)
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
		foreign.PutPath("/users/"+a.Username, social.ActorsPath+id), foreign.PutPath(social.ActorsPath+r.name(), social.ActorsPath+id),
	)
}

// deletedMember keeps the name of a deleted account from being used again, as Mastodon does.
func (*Migration) deletedMember(in struct{ Account accountRef }, r *record) error {
	r.nameMember(in.Account, "")
	r.add(store.Mutation{Key: schema.Departed(in.Account.id()), Op: store.Put})
	return nil
}

// Permissions of Mastodon's roles.
const (
	administrator = 1 << 0
	moderating    = 1<<4 | 1<<10              // reports and users
	administering = moderating | 1<<6 | 1<<17 // settings and roles too
	ofAnyMember   = 1<<16 | 1<<20 | 1<<21     // inviting, and reading feeds
)

// addRole returns the highest role that allows nothing that a member could not do before.
func (r *record) addRole(in member, user string) (role social.Role) {
	switch p := in.Permissions; {
	case p&administrator != 0 || p&administering == administering:
		role = social.RoleAdmin
	case p&moderating == moderating:
		role = social.RoleModerator
	case p&^ofAnyMember != 0:
		r.notes = append(r.notes, noteOn("@"+in.Account.Username, "members whose role cannot manage both reports and users become ordinary members"))
	}
	if role != "" {
		r.put(schema.Role(user), nil)
	}
	return role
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

// addOldPolicy turns the settings that came before notification policies into one.
func (r *record) addOldPolicy(user string, settings map[string]any) {
	var fields []store.FieldValue
	for _, rule := range []struct {
		setting string
		field   uint8
	}{{"must_be_follower", schema.FieldNotFollowers}, {"must_be_following", schema.FieldNotFollowing}, {"must_be_following_dm", schema.FieldPrivateMentions}} {
		if settings["interactions."+rule.setting] == true {
			fields = append(fields, schema.Text(rule.field, string(social.PolicyDrop)))
		}
	}
	if len(fields) > 0 {
		r.put(schema.NotificationPolicy(user), nil, fields...)
	}
}
