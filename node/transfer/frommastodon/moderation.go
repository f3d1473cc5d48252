package frommastodon

import (
	"cmp"
	"strconv"
	"time"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/services/transfer/takeover/oldids"
	"grapevine/store"
)

func domainTables() []table {
	return []table{{
		name: "rules for domains", needs: "domain_blocks", keys: `domain_blocks`, skips: orphans,
		excludes: repeats("domain_blocks", "lower(domain)", "severity is distinct from 1", "severity", "reject_media is not true"), build: from((*Migration).domainRule),
		query: `select id, created_at, domain, severity, reject_media, reject_reports, private_comment, public_comment, obfuscate from domain_blocks where {{chunk "id"}}`,
	}, {
		name: "allowed domains", needs: "domain_allows", keys: `domain_allows`, skips: "that are also blocked", excludes: repeats("domain_allows", "lower(domain)"), build: from((*Migration).domainRule),
		query: `select id, created_at, domain, 3 as severity, exists (select from domain_blocks b where ` + withinBlock("b") + `) as exempts
			from domain_allows a where not exists (select from domain_blocks where lower(domain) = lower(a.domain)) and {{chunk "id"}}`,
	}, {
		name: "relays", needs: "relays.follow_activity_id", keys: `relays`, skips: "that are turned off, or have rejected the server", build: from((*Migration).relay),
		excludes: repeats("relays where state in (1, 2)", "inbox_url"),
		query:    `select id, created_at, inbox_url as inbox, follow_activity_id as follow, state = 2 as accepted from relays where state in (1, 2) and {{chunk "id"}}`,
	}}
}

type domainRule struct {
	Created        stamp `json:"created_at"`
	Domain         string
	Severity       int
	RejectMedia    bool   `json:"reject_media"`
	RejectReports  bool   `json:"reject_reports"`
	PrivateComment string `json:"private_comment"`
	PublicComment  string `json:"public_comment"`
	Obfuscate      bool
	Exempts        bool // from the block of a parent domain, as an allowed domain does only here
}

func (*Migration) domainRule(in domainRule, r *record) error {
	domain, ok := text.Domain(in.Domain)
	if !ok {
		return leftOut("that are no domains")
	}
	if in.Exempts {
		return leftOut("below a blocked domain")
	}
	action := pick(in.Severity, social.DomainLimit, social.DomainSuspend, social.DomainNone, social.DomainAllow)
	rule := social.DomainRule{
		Domain: domain, Allowed: action == social.DomainAllow, CreatedAt: in.Created.Time,
		NewDomainRule: social.NewDomainRule{
			Action: action, RejectMedia: in.RejectMedia, RejectReports: in.RejectReports, Comment: in.PrivateComment, PublicComment: in.PublicComment, Obfuscate: in.Obfuscate,
		},
	}
	id, kind := schema.DomainRuleID(rule), schema.ForeignDomainBlock
	if rule.Allowed {
		kind = schema.ForeignDomainAllow
	}
	r.put(schema.DomainRule(domain), schema.Document(rule))
	r.add(oldids.PutShown(social.Operators, id, r.number))
	r.numbers(kind, id)
	return nil
}

func (m *Migration) relay(in struct {
	Created       stamp `json:"created_at"`
	Inbox, Follow string
	Accepted      bool
}, r *record,
) error {
	if https(in.Inbox) == "" {
		return leftOut("without an https URL")
	}
	relay := schema.Relay{Inbox: in.Inbox, Follow: cmp.Or(https(in.Follow), "https://"+m.cfg.Env.Domain+"/actor#follows/"+r.name())}
	relay.Relay = social.Relay{ID: r.idWith(social.Operators, in.Created), URL: in.Inbox, Handshake: social.RelayMastodon, State: social.RelayPending, CreatedAt: in.Created.Time}
	if in.Accepted {
		relay.State = social.RelayAccepted
	}
	r.own(relay.Put())
	return nil
}

// numberedRules are the community's rules with their positions, which are their ids here.
const numberedRules = `(select id, text, {{column "rules" "rules" "hint" "null"}}::text as hint, row_number() over (order by priority, id) as position from rules where deleted_at is null) rules`

// casework is a record about an account, by a reporter or a moderator.
type casework struct {
	Created    stamp `json:"created_at"`
	By, Target accountRef
	Text       string
}

// moderator returns the id and the name of who has acted.
func moderator(a accountRef) (id, name string) { return cmp.Or(a.id(), social.Operators), a.Username }

// caseworkTable returns the table of records r about accounts t that still exist.
func caseworkTable[T any](name, source, rows, columns, joins string, build func(*Migration, T, *record) error) table {
	return table{
		name: name, needs: source, keys: source, skips: "about accounts that are deleted", build: from(build),
		query: `select r.id, r.created_at, {{account "a"}} as by, {{account "t"}} as target, ` + columns + ` from ` + rows + ` r join accounts t on t.id = r.target_account_id
			left join accounts a on a.id = r.account_id ` + joins + ` where (t.domain is not null or {{member "t.id"}}) and {{chunk "r.id"}}`,
	}
}

func moderationTables() []table {
	return []table{
		caseworkTable("reports", "reports", "reports", `r.comment as text, r.category, r.forwarded, r.action_taken_at, {{account "resolver"}} as resolver, {{account "assignee"}} as assignee,
			(select json_agg(json_build_object('number', position, 'text', text) order by position) from `+numberedRules+` where id = any (r.rule_ids)) as rules,
			`+outcomeColumn+`,
			(select json_agg(row({{post "s" "t"}}, left(s.text, 10000)) order by s.id) from statuses s where s.id = any (r.status_ids)) as posts`,
			`left join accounts resolver on resolver.id = r.action_taken_by_account_id left join accounts assignee on assignee.id = r.assigned_account_id`, (*Migration).complaint),
		caseworkTable("notes of moderators", "account_moderation_notes", "account_moderation_notes", `r.content as text`, "", (*Migration).moderationNote),
		caseworkTable("notes on reports", "report_notes", `(select n.*, target_account_id from report_notes n join reports on reports.id = n.report_id)`,
			`'On report ' || r.report_id || ': ' || r.content as text`, "", (*Migration).moderationNote),
		{
			name: "invitations", needs: "invites", keys: `invites`, skips: "that no longer work", excludes: repeats("invites", "code"), build: from((*Migration).invite),
			query: `select r.id, r.code, r.expires_at, r.max_uses - r.uses as left, {{account "a"}} as account,
					{{if after 20260319000000}} not exists (select from ` + siteRows("registrations_mode", "open") + `) and not exists (select from user_roles
						where id in (-99, u.role_id) and permissions & ` + strconv.Itoa(administrator|inviteBypassApproval) + ` <> 0) {{else}} false {{end}} as needs_approval
				from invites r join users u on u.id = r.user_id join accounts a on a.id = u.account_id
				where coalesce(r.expires_at > {{now}}, true) and coalesce(r.uses < r.max_uses, true) and not u.disabled and u.approved and u.confirmed_at is not null
					and a.suspended_at is null and {{column "a" "accounts" "requested_deletion_at" "null"}} is null and not a.memorial and a.moved_to_account_id is null and {{chunk "r.id"}}`,
		},
		{
			name: "banned hashtags", needs: "tags", keys: `tags where not usable`, skips: orphans, excludes: repeats("tags where not usable", "lower(name)"), build: from((*Migration).bannedHashtag),
			query: `select * from (select id, name, row_number() over (order by id) > ` + strconv.Itoa(social.MaxFilters) + ` as excess from tags where not usable) banned where {{chunk "id"}}`,
		},
	}
}

type report struct {
	casework
	Category           int
	Forwarded          bool
	Resolved           stamp `json:"action_taken_at"`
	Resolver, Assignee accountRef
	Rules              []social.CitedRule
	Posts              []reportedPost
	Outcome            *strike
}

type reportedPost struct {
	Post postRef `json:"f1"`
	Text string  `json:"f2"`
}

// complaint adds a report. One about several posts becomes one for each, as it would if it were filed here.
func (*Migration) complaint(in report, r *record) error {
	user := in.Target.id()
	complaint := social.Complaint{Category: map[int]string{1000: "spam", 1500: "legal", 2000: "violation"}[in.Category]}
	for _, rule := range in.Rules {
		complaint.Rules = append(complaint.Rules, strconv.Itoa(rule.Number))
	}
	reason, _ := complaint.Reason()
	filed := social.Report{
		ID: r.idWith(user, in.Created), Kind: social.ReportComplaint, State: social.ReportOpen, CreatedAt: in.Created.Time, User: user, Username: in.Target.address(),
		Reporter: in.By.id(), Server: in.By.Domain, Reason: cmp.Or(reason, "violation"), Comment: in.Text, Forwarded: in.Forwarded, Assignee: in.Assignee.id(), Rules: in.Rules,
	}
	if len(in.Posts) == 0 {
		in.Posts = []reportedPost{{}}
	}
	first := filed.ID
	for i, p := range firstOf(r, "reports about more than %d posts", social.MaxComplained, in.Posts) {
		if filed.Post, filed.Text = p.Post.id(), p.Text; in.Target.isRemote() {
			filed.Text = activitypub.Text(p.Text, activitypub.TextOptions{})
		}
		if i > 0 {
			filed.ID = social.DerivedID(slotOf(user), in.Created.Time, first, filed.Post)
		}
		if in.Resolved.isSet {
			filed.State, filed.Text = social.ReportResolved, ""
			filed.Outcome = &social.Action{ID: filed.ID, Action: social.ActDismiss, CreatedAt: in.Resolved.Time, User: user, Username: filed.Username, Report: filed.ID, Reason: "Resolved on Mastodon."}
			if o := in.Outcome; o != nil {
				filed.Outcome.Action, filed.Outcome.Reason = o.act(), cmp.Or(o.Text, filed.Outcome.Reason)
			}
			filed.Outcome.Moderator, filed.Outcome.ModeratorName = moderator(in.Resolver)
		}
		ms := schema.FileReport(filed)
		ms[0].Key = schema.Report(filed.State, filed.ID)
		r.own(ms...)
	}
	r.numbers(schema.ForeignReport, first)
	return usable(user)
}

func (*Migration) moderationNote(in casework, r *record) error {
	user := in.Target.id()
	note := social.ModerationNote{ID: social.DerivedID(slotOf(user), in.Created.Time, r.name(), in.Text), CreatedAt: in.Created.Time, Text: in.Text}
	note.Moderator, note.ModeratorName = moderator(in.By)
	r.put(schema.ModerationNote(user, note.ID), schema.Document(note))
	return usable(user)
}

func (*Migration) bannedHashtag(in struct {
	Name   string
	Excess bool
}, r *record,
) error {
	if in.Excess {
		return leftOut("beyond the limit of 1,000 word filters")
	}
	phrase := "#" + in.Name
	f := social.Filter{ID: social.DerivedID(0, time.UnixMilli(0), text.Word(phrase)), NewFilter: social.NewFilter{Phrase: phrase, Action: "block"}}
	r.put(schema.Filter(f.ID), schema.Document(f))
	r.isShared = true // filters ignore accents
	r.notes = append(r.notes, noteOn(phrase, "stricter: bans of hashtags become word filters, which also apply to other servers' posts, but not to moderators'"))
	return nil
}

// maxInviteUses stands in for an invitation's unlimited uses.
const maxInviteUses = 1000

func (m *Migration) invite(in struct {
	Code          string
	Expires       stamp `json:"expires_at"`
	Left          int
	Account       accountRef
	NeedsApproval bool `json:"needs_approval"` // possible since 4.6
}, r *record,
) error {
	if in.NeedsApproval {
		return leftOut("whose guests would need approval")
	}
	code := schema.ForeignInvite(in.Code)
	r.own(store.Mutation{Key: schema.Invite(code), Op: store.Put, Value: schema.Document(social.Invite{
		Code: code, URL: "/#/join/" + code, MaxUses: min(cmp.Or(in.Left, maxInviteUses), maxInviteUses), ExpiresAt: cmp.Or(in.Expires.Time, m.began.AddDate(10, 0, 0)),
	}), Fields: []store.FieldValue{schema.Issuer{Account: in.Account.id()}.Field()}})
	return nil
}
