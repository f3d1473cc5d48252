package frommastodon

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// What moderators have decided. Mastodon calls the record of any action against an account a warning.

func overruledAt(alias string) string {
	return `{{column "` + alias + `" "account_warnings" "overruled_at" "null"}}`
}

// outcomeColumn is the strike that has resolved the report r about t. An action on an account resolves all its reports, but names at most one.
const outcomeColumn = `case when r.action_taken_at is not null then (select row_to_json(s) from (
		select action, text, report_id, created_at from account_warnings where target_account_id = t.id
		union all values (4000, '', null::bigint, t.suspended_at), (3000, '', null, t.silenced_at)) s
	where report_id = r.id or created_at between r.action_taken_at - interval '5 seconds' and r.action_taken_at + interval '5 seconds'
	order by report_id is distinct from r.id, action desc, text desc, created_at limit 1) end as outcome`

// The actions of warnings that restrict an account.
const actionDisable, actionSensitive, actionSilence, actionSuspend = 1000, 2000, 3000, 4000

type strike struct {
	Action int
	Text   string
}

func (s strike) act() social.Act {
	return cmp.Or(map[int]social.Act{
		actionDisable: social.ActDisable, 1250: social.ActMarkSensitive, 1500: social.ActRemove, actionSensitive: social.ActSensitive,
		actionSilence: social.ActSilence, actionSuspend: social.ActSuspend,
	}[s.Action], social.ActWarn)
}

func decisionTables() []table {
	appeals := caseworkTable("appeals", "appeals", `(select p.*, target_account_id, row_to_json(w) as strike, row_to_json(row(w.id, w.created_at)) as against
		from appeals p join account_warnings w on w.id = p.account_warning_id where approved_at is null and rejected_at is null)`, `r.text, r.strike, r.against`, "", (*Migration).appeal)
	appeals.needs, appeals.skips = "appeals.account_warning_id", "that are decided, or whose warning or account is deleted"
	return []table{
		caseworkTable("warnings", "account_warnings", "account_warnings", `r.text, r.action, `+overruledAt("r")+` as overruled`, "", (*Migration).warning),
		appeals.unique("account_warning_id"),
		{
			name: "entries of the audit log", needs: "admin_action_logs.human_identifier", keys: `admin_action_logs`, skips: orphans, build: from((*Migration).logEntry),
			query: `select r.id, r.created_at, {{account "a"}} as by, {{account "t"}} as target, r.action, r.target_type as kind, coalesce(r.human_identifier, r.target_id::text) as text
				from admin_action_logs r left join accounts a on a.id = r.account_id left join users u on r.target_type = 'User' and u.id = r.target_id
					left join accounts t on t.id = case r.target_type when 'Account' then r.target_id else u.account_id end where {{chunk "r.id"}}`,
		},
		removalTable("removed posts of other servers", "tombstones.by_moderator", "tombstones where by_moderator"),
		removalTable("deleted posts of other servers", "statuses", `statuses where deleted_at is not null and reblog_of_id is null and account_id in (select id from accounts where domain is not null)`),
		trendTable("rejected hashtags", "tags", social.TrendTag, 700, `s.name as subject`, "").unique("lower(name)"),
		trendTable("rejected links", "preview_cards", social.TrendLink, 100, `s.url as subject`, "").unique("url"),
		trendTable("rejected posts", "statuses", social.TrendPost, 100, `{{post "s" "a"}} as post`, `join accounts a on a.id = s.account_id`),
	}
}

// addStanding returns the fields for the restrictions of an account. Each names its warning, so that an appeal against that lifts it.
func (r *record) addStanding(p profile) (fields []store.FieldValue) {
	user := p.Account.id()
	for _, s := range []struct {
		action int
		field  uint8
		since  stamp
	}{
		{actionSuspend, schema.FieldSuspended, p.SuspendedAt}, {actionSilence, schema.FieldSilenced, p.SilencedAt}, {actionSensitive, schema.FieldSensitized, p.SensitizedAt},
		{actionDisable, schema.FieldDisabled, stamp{p.Account.Created.Time, p.Disabled || p.Memorial}},
	} {
		warning, isRecorded := p.Strikes[s.action]
		a := social.Action{
			ID: idWith(user, warning.Number, warning.Created), Action: strike{Action: s.action}.act(), CreatedAt: s.since.Time,
			Moderator: social.Operators, User: user, Username: p.Account.address(), Reason: noReason,
		}
		if !s.since.isSet {
			continue
		}
		if s.action == actionDisable && p.Memorial {
			a.Reason = "This account is a memorial."
		}
		if !isRecorded {
			a.ID = social.UnnumberedID(slotOf(user), s.since.Time, string(a.Action)+" "+user)
			r.own(schema.PutAction(a))
		}
		fields = append(fields, schema.Text(s.field, a.ID))
	}
	return fields
}

const noReason = "No reason was given."

func (*Migration) warning(in struct {
	casework
	Action    int
	Overruled stamp
}, r *record,
) error {
	user := in.Target.id()
	r.shorten("warnings", maxText/10, &in.Text)
	a := social.Action{
		ID: r.idWith(user, in.Created), Action: strike{Action: in.Action}.act(), CreatedAt: in.Created.Time, User: user, Username: in.Target.address(), Reason: cmp.Or(in.Text, noReason),
	}
	a.Moderator, a.ModeratorName = moderator(in.By)
	switch r.own(schema.PutAction(a)); {
	case in.Overruled.isSet:
		granted := schema.PutAction(social.Action{
			ID: social.UnnumberedID(slotOf(user), in.Overruled.Time, "overruling of "+a.ID), Action: social.ActRestore, CreatedAt: in.Overruled.Time, Moderator: social.Operators,
			User: user, Username: a.Username, Undoes: a.ID, Report: schema.AppealID(a.ID), Reason: "Overruled on Mastodon.",
		})
		r.put(granted.Key, granted.Value, schema.Sanctions([]string{a.ID}))
	case !in.Target.isRemote():
		r.own(schema.PutActionNotice(a, ""))
	}
	return usable(user)
}

func (*Migration) appeal(in struct {
	casework
	Strike  strike
	Against parentRef
}, r *record,
) error {
	user := in.Target.id()
	action := idWith(user, in.Against.Number, in.Against.Created)
	r.own(schema.FileReport(social.Report{
		ID: schema.AppealID(action), Kind: social.ReportAppeal, State: social.ReportOpen, CreatedAt: in.Created.Time, User: user, Username: in.Target.address(),
		Against: action, Reason: string(in.Strike.act()) + ": " + in.Strike.Text, Comment: text.Lines(in.Text),
	})...)
	return usable(user)
}

// loggedVerbs has the actions of Mastodon's log whose past tense is not made with "ed".
var loggedVerbs = map[string]string{
	"destroy": "deleted", "sensitive": "marked as sensitive", "unsensitive": "unmarked as sensitive", "assigned_to_self": "took on", "unassigned": "gave up",
	"change_email": "changed the email address of", "change_role": "changed the role of", "disable_2fa": "turned off two-factor authentication of",
	"reset_password": "reset the password of", "remove_avatar": "removed the avatar of", "remove_header": "removed the header of",
	"resend": "resent the confirmation to", "unblock_email": "unblocked the email address of",
}

var innerCapital = regexp.MustCompile(`\B[A-Z]`)

// logEntry adds an entry that only tells what happened. The effects come from other tables.
func (*Migration) logEntry(in struct {
	casework
	Action, Kind string
}, r *record,
) error {
	a := social.Action{Action: social.ActFormer, CreatedAt: in.Created.Time, User: in.Target.id()}
	object := "the " + strings.ToLower(innerCapital.ReplaceAllString(in.Kind, " $0")) + " " + in.Text
	if a.User != "" {
		a.Username, object = in.Target.address(), "@"+in.Target.address()
	}
	a.Reason = cmp.Or(loggedVerbs[in.Action], strings.TrimSuffix(in.Action, "e")+"ed") + " " + object
	a.ID = social.UnnumberedID(slotOf(cmp.Or(a.User, social.Operators)), in.Created.Time, "log entry "+r.name())
	a.Moderator, a.ModeratorName = moderator(in.By)
	r.own(schema.PutAction(a))
	return nil
}

// removalTable returns the table of URIs that must not be fetched again. As after a removal here, their alias names a post that does not exist.
func removalTable(name, needs, keys string) table {
	return table{
		name: name, needs: needs, keys: keys, skips: "that Mastodon has fetched again, or whose account is missing", excludes: repeats(keys, "uri"),
		query: `select r.id, r.uri, {{account "a"}} as account, {{if has "tombstones"}} (select count(*) from tombstones where uri = r.uri) + {{end}}
				(select count(*) from statuses where uri = r.uri) as others
			from (select id, uri, account_id from ` + keys + `) r join accounts a on a.id = r.account_id
			where not exists (select from statuses where uri = r.uri and deleted_at is null) and {{chunk "r.id"}}`, // both tables can have a URI, and others makes one notice when the other drops it
		build: from(func(_ *Migration, in struct {
			URI     string
			Account accountRef
		}, r *record,
		) error {
			author := in.Account.id()
			r.own(schema.PostAlias(social.Post{ID: social.DerivedID(slotOf(author), time.UnixMilli(0), "removed", in.URI), Author: author, Origin: &social.Origin{URI: in.URI}}))
			return usable(author, https(in.URI))
		}),
	}
}

// trendTable returns the table of the newest rows s that moderators have kept out of the trends. Together they leave room within social.MaxRemovedTrends.
func trendTable(name, source string, kind social.TrendKind, most int, columns, joins string) table {
	keys := source + " where not trendable"
	if kind == social.TrendPost { // no index has trendable, and only new posts can trend
		keys += ` and id > (extract(epoch from {{now}} - interval '8 days') * 1000)::bigint << 16`
	}
	return table{
		name: name, needs: source + ".trendable", keys: keys, skips: fmt.Sprint("beyond the newest ", most, ", which can trend again"),
		query: fmt.Sprintf(`select s.id, %s from (select * from %s order by id desc limit %d) s %s where {{chunk "s.id"}}`, columns, keys, most, joins),
		build: from(func(_ *Migration, in struct {
			Subject string
			Post    postRef
		}, r *record,
		) error {
			t := social.Trend{Kind: kind, Subject: cmp.Or(in.Subject, in.Post.id())}
			if kind == social.TrendTag {
				t.Subject = social.FoldTag(t.Subject)
			}
			if t.Subject == "" {
				return leftOut("that cannot trend here")
			}
			removed := social.RemovedTrend{ID: social.TrendID(kind, t.Subject), Trend: t}
			r.put(schema.RemovedTrend(removed.ID), schema.Document(removed))
			return nil
		}),
	}
}
