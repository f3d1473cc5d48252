package frommastodon

import (
	"cmp"
	"strconv"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// relation is a record about two accounts. Each table has some of the other columns.
type relation struct {
	Created           stamp `json:"created_at"`
	Account, Target   accountRef
	URI               string
	ShowsReposts      bool `json:"show_reblogs"`
	Notify            bool
	Languages         flat[string]
	HideNotifications bool  `json:"hide_notifications"`
	Expires           stamp `json:"expires_at"`
	Comment           string
}

// relationTable returns the table of a relation. target is its column for the other account, and columns are further ones.
func relationTable(name, source, target, columns string, build func(m *Migration, in relation, user, other string, r *record)) table {
	return table{
		name: name, needs: source, keys: source, skips: "with an account that is missing, with oneself, or between other servers", excludes: repeats(source, pair("account_id", target), "id desc"),
		query: `select r.id, r.created_at, {{account "a"}} as account, {{account "t"}} as target` + columns + ` from ` + source + ` r
			join accounts a on a.id = r.account_id join accounts t on t.id = r.` + target + ` where (a.domain is null or t.domain is null) and a.id > 0 and (a.id <> t.id or ` + strconv.FormatBool(source == "account_notes") + `) and {{chunk "r.id"}}`,
		build: from(func(m *Migration, in relation, r *record) error {
			user, other := in.Account.id(), in.Target.id()
			if err := usable(user, other); err != nil {
				return err
			}
			build(m, in, user, other, r)
			return nil
		}),
	}
}

// plainRelation returns the build function for a row without a value.
func plainRelation(key func(user, other string) store.Key) func(*Migration, relation, string, string, *record) {
	return func(_ *Migration, _ relation, user, other string, r *record) { r.put(key(user, other), nil) }
}

func relationTables() []table {
	const target, options = "target_account_id", ", r.uri, r.show_reblogs, r.notify, r.languages"
	blocks := "select " + pair("account_id", target) + " from blocks union all select " + pair(target, "account_id") + " from blocks"
	const blocked = "between accounts of which one blocks the other"
	return []table{
		relationTable("blocks", "blocks", target, ", r.uri", func(m *Migration, in relation, user, other string, r *record) {
			r.put(schema.Block(user, other), nil, r.position())
			m.addActivity(r, "Block", schema.SendBlock, in, "#blocks/")
		}),
		relationTable("follows", "follows", target, options, func(m *Migration, in relation, user, other string, r *record) {
			r.put(schema.Following(user, other), schema.Quiet, schema.Time(schema.FieldSince, in.Created.Time), r.position())
			m.addFollow(r, in)
		}).except(blocks, blocked),
		relationTable("follow requests", "follow_requests", target, options, func(m *Migration, in relation, user, other string, r *record) {
			r.put(schema.Applied(user, other), nil, r.position())
			m.addFollow(r, in)
		}).except(blocks, blocked).except("select "+pair("account_id", target)+" from follows", "of accounts that follow already"),
		relationTable("mutes", "mutes", target, ", r.hide_notifications, r.expires_at", func(_ *Migration, in relation, user, other string, r *record) {
			mute := schema.PutMute(user, other, social.MuteOptions{ExpiresAt: in.Expires.orNil(), KeepNotifications: !in.HideNotifications})
			r.put(mute.Key, mute.Value, append(mute.Fields, r.position())...)
		}).unique(pair("account_id", target), "expires_at desc", "hide_notifications is not true"),
		relationTable("notes on accounts", "account_notes", target, ", r.comment", func(_ *Migration, in relation, user, other string, r *record) {
			if in.Comment != "" {
				r.put(schema.AccountNote(user, other), []byte(in.Comment))
			}
		}),
		relationTable("featured accounts", "account_pins", target, "", func(_ *Migration, in relation, user, other string, r *record) {
			r.put(schema.FeaturedAccount(user, other), nil, schema.ForeignPosition(in.Target.Number))
		}),
		relationTable("dismissed suggestions", "follow_recommendation_mutes", target, "", plainRelation(schema.DismissedSuggestion)),
		relationTable("accepted senders", "notification_permissions", "from_account_id", "", plainRelation(schema.AcceptedSender)),
		ownedTable("blocked domains", "account_domain_blocks", ", r.domain", "", func(_ *Migration, in struct {
			owned
			Domain string
		}, r *record,
		) error {
			domain, ok := text.Domain(in.Domain)
			if !ok {
				return leftOut("that are no domains")
			}
			r.put(schema.DomainBlock(in.Account.id(), domain), nil, r.position())
			return nil
		}).unique("account_id, lower(domain)"),
	}
}

// addFollow adds the options of a follow or a request, and what is needed to end it.
func (m *Migration) addFollow(r *record, in relation) {
	m.addActivity(r, "Follow", schema.SendFollow, in, "#follows/")
	user, other := in.Account.id(), in.Target.id()
	if in.Account.isRemote() {
		return
	}
	if in.Notify {
		r.put(schema.Subscribed(user, other), nil)
	}
	if !in.ShowsReposts {
		r.put(schema.HiddenReposts(user, other), nil)
	}
	if len(in.Languages) > 0 {
		r.put(schema.FollowedLanguages(user, other), schema.Languages(in.Languages).Encode())
	}
	if !in.ShowsReposts || len(in.Languages) > 0 {
		r.flag(user, schema.FieldFiltersFollows)
	}
}

// addActivity remembers the activity of a relation with another server, which an Undo or a Reject must name. If it
// has no URI, fragment and its number follow the member's.
func (m *Migration) addActivity(r *record, kind string, job schema.JobKind, in relation, fragment string) {
	user, other := in.Account.id(), in.Target.id()
	switch {
	case in.Target.isRemote():
		sent := m.translator.Sent(kind, user, cmp.Or(https(in.URI), fragment+r.name()), in.Target.URI, in.Target.URI)
		sent.To = []string{other}
		r.put(schema.Sent(user, job, other), schema.Document(sent))
	case in.Account.isRemote():
		r.addReceived(user, schema.ReceivedActivity{ID: in.URI, Type: kind, Target: other})
	}
}

func (r *record) addReceived(actor string, activity schema.ReceivedActivity) {
	if r.put(activity.LatestKey(actor), schema.Document(activity)); activity.ID != "" {
		r.put(schema.Received(actor, activity.ID), schema.Document(activity))
	}
}
