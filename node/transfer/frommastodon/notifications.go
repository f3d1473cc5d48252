package frommastodon

import (
	"cmp"
	"strconv"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// notificationFloors makes a table of the accounts with more notifications than an inbox holds, and the oldest that fits.
var notificationFloors = `select format('unnest(%L::bigint[], %L::bigint[]) floors (account_id, floor)', coalesce(array_agg(account_id), '{}'), coalesce(array_agg(floor), '{}'))
	from (select account_id, (select id from notifications where account_id = u.account_id order by id desc offset ` + strconv.Itoa(social.MaxNotifications-1) + ` limit 1) as floor
		from (select account_id from notifications group by 1 having count(*) > ` + strconv.Itoa(social.MaxNotifications) + `) u) floors`

// keptNotifications are those that fit in an inbox.
const keptNotifications = `(select n.* from notifications n left join {{floors}} using (account_id) where n.id >= coalesce(floor, 0))`

func notificationTables() []table {
	return []table{
		ownedTable("notification policies", "notification_policies", `, r.for_not_following, r.for_not_followers, r.for_new_accounts, r.for_private_mentions, r.for_limited_accounts`, "", (*Migration).policy).unique("account_id"),
		{
			name: "notifications", needs: "notifications", keys: `notifications`, skips: "that are about something deleted, or are not among a member's newest 1,000", build: from((*Migration).notification),
			undone: "whose cause was undone, or was a duplicate",
			query: `select n.id, n.created_at, coalesce(n.type, n.activity_type) as type, n.activity_id, {{column "n" "notifications" "filtered" "false"}} as filtered,
					{{account "a"}} as account, {{account "actor"}} as actor, case when s.id is not null then {{post "s" "sa"}} end as post,
					case when p.id is not null then {{post "p" "a"}} end as answers,
					case when subject.id is not null then {{account "subject"}} end as subject, coalesce(report.created_at, warning.created_at) as recorded_at,
					case n.type when 'update' then not exists (select from statuses where reblog_of_id = s.id and account_id = a.id and deleted_at is null)
						when 'status' then not exists (select from follows where account_id = a.id and target_account_id = actor.id and notify) end as undone,
					n.activity_type = 'Status' and n.type is distinct from 'status' and exists (select from statuses repost where reblog_of_id = s.id and deleted_at is null
						and account_id = case n.type when 'update' then a.id else actor.id end
						and visibility > 1) as private
				from ` + keptNotifications + ` n join accounts a on a.id = n.account_id join accounts actor on actor.id = n.from_account_id
					left join mentions m on n.activity_type = 'Mention' and m.id = n.activity_id
					left join favourites f on n.activity_type = 'Favourite' and f.id = n.activity_id
					left join polls poll on n.activity_type = 'Poll' and poll.id = n.activity_id
					left join statuses status on n.activity_type = 'Status' and status.id = n.activity_id and status.deleted_at is null
					{{if has "quotes"}} left join quotes q on n.activity_type = 'Quote' and q.id = n.activity_id {{else}} left join (select null::bigint as status_id, null::bigint as quoted_status_id) q on false {{end}}
					left join reports report on n.activity_type = 'Report' and report.id = n.activity_id left join accounts subject on subject.id = report.target_account_id
					left join account_warnings warning on n.activity_type = 'AccountWarning' and warning.id = n.activity_id
					left join statuses s on s.id = {{same "statuses" "coalesce(m.status_id, f.status_id, poll.status_id, status.reblog_of_id, status.id, q.status_id)"}} and s.deleted_at is null
					left join accounts sa on sa.id = s.account_id
					left join statuses p on p.id = coalesce(q.quoted_status_id, s.in_reply_to_id) and p.account_id = n.account_id and p.deleted_at is null
				where a.domain is null and (s.id is not null or n.activity_type not in ('Mention', 'Favourite', 'Poll', 'Status', 'Quote'))
					and (n.activity_type <> 'Follow' or exists (select from follows where id = n.activity_id))
					and (n.activity_type <> 'FollowRequest' or exists (select from follow_requests where id = n.activity_id)) and {{chunk "n.id"}}`,
		},
		{
			name: "read markers", needs: "markers", keys: `markers`, skips: "that are empty, or whose member is missing", excludes: repeats("markers", "user_id, timeline", "last_read_id desc"), build: from((*Migration).marker),
			query: `select r.id, r.timeline, r.last_read_id, r.lock_version, {{account "a"}} as account, {{post "s" "sa"}} as post,
					case when r.timeline = 'notifications' then (select json_agg(row(id, created_at) order by id desc) from (select id, created_at from notifications
						where account_id = a.id and id <= r.last_read_id order by id desc limit ` + strconv.Itoa(social.MaxNotifications) + `) n) end as read
				from markers r join users u on u.id = r.user_id join accounts a on a.id = u.account_id
					left join statuses s on r.timeline = 'home' and s.id = r.last_read_id left join accounts sa on sa.id = s.account_id
				where r.last_read_id > 0 and {{chunk "r.id"}}`,
		},
	}
}

func (*Migration) policy(in struct {
	owned
	NotFollowing    int `json:"for_not_following"`
	NotFollowers    int `json:"for_not_followers"`
	NewAccounts     int `json:"for_new_accounts"`
	PrivateMentions int `json:"for_private_mentions"`
	LimitedAccounts int `json:"for_limited_accounts"`
}, r *record,
) error {
	var fields []store.FieldValue
	for i, rule := range schema.PolicyRules(new(social.NotificationPolicy)) {
		action := []int{in.NotFollowing, in.NotFollowers, in.NewAccounts, in.PrivateMentions, in.LimitedAccounts}[i]
		fields = append(fields, schema.Text(rule.Field, string(pick(action, social.PolicyAccept, social.PolicyFilter, social.PolicyDrop))))
	}
	r.put(schema.NotificationPolicy(in.Account.id()), nil, fields...)
	return nil
}

// notificationKinds maps Mastodon's types to ours. Old notifications have only the type of their activity.
var notificationKinds = map[string]social.NotificationKind{
	"mention": social.NotifyMention, "Mention": social.NotifyMention, "reblog": social.NotifyRepost, "Status": social.NotifyRepost,
	"favourite": social.NotifyLike, "Favourite": social.NotifyLike, "follow": social.NotifyFollow, "Follow": social.NotifyFollow,
	"follow_request": social.NotifyFollowRequest, "FollowRequest": social.NotifyFollowRequest, "poll": social.NotifyPoll, "Poll": social.NotifyPoll,
	"status": social.NotifyNewPost, "update": social.NotifyEdit, "quote": social.NotifyQuote,
	"admin.sign_up": social.NotifySignUp, "admin.report": social.NotifyReport, "moderation_warning": social.NotifyWarning,
}

type notification struct {
	owned
	Type           string
	Activity       int64 `json:"activity_id"`
	Filtered       bool
	Undone         bool // its cause, which Mastodon does not mind
	Private        bool // its cause is a repost that is followers-only here, and so notifies nobody
	Actor, Subject accountRef
	Post, Answers  postRef
	Recorded       stamp `json:"recorded_at"` // of a report or a warning
}

// notification adds a notification. It is shown only while its cause exists, which for most kinds is another record's row.
func (*Migration) notification(in notification, r *record) error {
	user := in.Account.id()
	n := schema.StoredNotification{Kind: notificationKinds[in.Type], Actor: in.Actor.id(), Post: in.Post.id()}
	if usable(user, n.Actor) != nil || in.Post.Number != 0 && n.Post == "" {
		return errUnusable
	}
	if in.Undone {
		return leftOut("of edits or new posts, if the member has since undone the repost or turned the bell off")
	}
	if in.Private {
		return leftOut("that come from a followers-only repost")
	}
	var cause store.Mutation
	quiet := schema.EncodeCause(schema.Cause{By: n.Actor})
	switch n.Kind {
	case "":
		return leftOut("of kinds that do not exist here")
	case social.NotifyMention, social.NotifyQuote:
		if n.Answers = in.Answers.id(); n.Answers != "" && n.Kind == social.NotifyMention {
			n.Kind = social.NotifyReply
		}
	case social.NotifyPoll, social.NotifyEdit, social.NotifyNewPost:
		cause = store.Mutation{Key: n.Cause(user), Value: quiet}
	case social.NotifySignUp:
		cause.Key = schema.SignUpSent(n.Actor, user)
	case social.NotifyReport:
		subject := in.Subject.id()
		if err := usable(subject); err != nil {
			return err
		}
		cause.Key = schema.ReportSent(social.Report{ID: idWith(subject, in.Activity, in.Recorded), User: subject, Reporter: n.Actor}, user)
		_, received, _ := schema.Pair(cause.Key)
		n = schema.NotificationOf(received, schema.Cause{})
	case social.NotifyWarning:
		cause = store.Mutation{Key: schema.Warned(social.Action{ID: idWith(user, in.Activity, in.Recorded), User: user}), Value: quiet}
		n = schema.NotificationOf(cause.Key, schema.Cause{})
	}
	put := schema.PutNotification(user, r.idWith(user, in.Created), n)
	put.Fields = append(put.Fields, set(schema.Flag(schema.FieldFiltered, in.Filtered))...)
	if r.own(put); cause.Key != (store.Key{}) {
		cause.Op = store.Put
		r.add(cause)
	}
	return nil
}

type marker struct {
	owned
	Timeline string
	LastRead int64 `json:"last_read_id"`
	Version  int   `json:"lock_version"`
	Post     postRef
	Read     []parentRef // notifications, newest first
}

func (*Migration) marker(in marker, r *record) error {
	user := in.Account.id()
	switch in.Timeline {
	case social.HomeMarker:
		r.own(schema.PutMarker(schema.HomeMarker(user), []byte(cmp.Or(in.Post.id(), social.ForeignID(0, in.LastRead, time.Time{}))), in.Version))
	case social.NotificationsMarker:
		var read []string
		for _, n := range in.Read {
			read = append(read, idWith(user, n.Number, n.Created))
		}
		upTo := idWith(user, in.LastRead, append(in.Read, parentRef{})[0].Created)
		r.own(schema.PutMarker(schema.NotificationRead(user, upTo), schema.EncodeReadMark(read), in.Version))
	default:
		return leftOut("of unknown timelines")
	}
	return usable(user)
}
