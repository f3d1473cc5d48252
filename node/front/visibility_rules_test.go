package front_test

import (
	"cmp"
	"slices"
	"strings"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// rule defines the requests to send to an operation. The replies are checked against the rules in
// services/DESIGN.md. Every operation in the OpenAPI document needs one.
type rule struct {
	// id selects the values of {id}: all posts, or those hidden from the viewer; the lists, jobs or
	// webhooks of all users, or of users other than the viewer; or a single item.
	id string
	// user selects the values of {user}: all users, all but the viewer, or a single user.
	user    string
	queries []string // appended to the path; for the first two, lists are also read page by page
	body    string
	// tag, if set, is the only value of {tag}, so that a write changes nothing that other viewers see.
	tag string
	// aggregates marks replies with totals over all accounts, which differ even between equivalent
	// worlds. They name nothing that the viewer may not see.
	aggregates bool
	// logsOut marks an operation that ends the viewer's login. It is requested last.
	logsOut bool
}

const (
	others = "others"
	aLease = `{"lease":"a-guess"}`
)

var (
	filters  = []string{"", "?replies=false", "?replies=true", "?author=@ada", "?tag=grape", "?since=2000-01-01T00:01:55Z", "?until=2000-01-01T00:01:55Z"}
	searches = []string{
		"?q=common", "?q=&author=@ada&sort=newest", "?q=common+OR+%22secret+plan+is+zanzibar%22", "?q=zan*", "?q=secret+answer+correction", "?q=%23hush",
		"?type=tags&q=hus", "?type=users&q=f",
	}
)

var rules = map[string]rule{
	"get-post": {id: "posts"}, "get-thread": {id: "posts"}, "get-post-history": {id: "posts"}, "list-likes": {id: "posts"}, "list-reposts": {id: "posts"}, "get-preview": {id: "posts"},
	"create-post": {id: "hidden", body: `{"text":"an answer","reply_to":"{id}","visibility":"direct"}`},
	"edit-post":   {id: "hidden", body: `{"text":"another text"}`}, "delete-post": {id: "hidden"},
	"like-post": {id: "hidden"}, "unlike-post": {id: "hidden"}, "repost-post": {id: "hidden"}, "unrepost-post": {id: "hidden"},
	"list-quotes": {id: "posts"}, "set-quote-policy": {id: "hidden", body: `{"quote_policy":"nobody"}`}, "revoke-quote": {id: "hidden"},

	"upload-media": {body: "x"}, "get-media": {id: "posts"}, "describe-media": {id: "hidden", body: `{"description":"x"}`}, "delete-media": {id: "hidden"},
	"get-media-original": {id: "posts"}, "get-media-preview": {id: "posts"}, "get-media-video": {id: "posts"},
	"list-emoji": {}, "put-emoji": {body: "x"}, "update-emoji": {body: `{"hidden":true}`}, "remove-emoji": {},
	"set-avatar": {user: others, body: "x"}, "remove-avatar": {user: others}, "set-header": {user: others, body: "x"}, "remove-header": {user: others},

	"home-timeline": {queries: filters}, "mentions-timeline": {queries: filters}, "public-timeline": {queries: filters}, "tag-timeline": {queries: filters},
	"list-timeline": {id: "lists", queries: filters[:3]}, "list-user-posts": {queries: filters[:3]},
	"search": {queries: searches}, "list-trending-tags": {},

	"get-posts": {id: "posts", queries: []string{"?ids={id}"}},

	"list-trending-posts": {}, "list-trending-links": {},
	"link-timeline":       {queries: []string{"?url=https://example.org/" + markOf("ada-public"), "?url=https://example.org/" + markOf("ada-followers")}},
	"list-removed-trends": {}, "remove-trend": {id: "hidden", body: `{"kind":"post","subject":"{id}"}`}, "restore-trend": {id: "list-ada"},

	// Streams and the public feed are compared by recordStream and recordPublicFeed.
	"stream":  {queries: []string{"?channels=channel:"}},
	"changes": {queries: []string{"?after=beginning&until=now"}}, "acknowledge-changes": {body: `{"cursor":"beginning"}`},

	"list-users": {queries: []string{"", "?ids=@ada,@eve,@deleted,@banned,@nobody"}}, "get-user": {},
	"update-user": {user: others, body: `{"bio":"x"}`}, "delete-user": {user: others, body: `{"password":"x"}`},
	"dismiss-notice":      {user: others, id: "list-ada"},
	"sign-up":             {body: `{"username":"ada","password":"a long password"}`},
	"log-in":              {body: `{"username":"ada","password":"a wrong password"}`},
	"get-current-session": {}, "list-sessions": {}, "end-session": {id: "list-ada"}, "renew-session": {},
	"log-out": {logsOut: true}, "log-out-everywhere": {logsOut: true},
	"set-password": {user: others, body: `{"current_password":"a long password","new_password":"a long password"}`},
	"export-user":  {}, "import-user": {user: others, body: "{}"}, "bulk": {body: "{}"},
	"start-export": {user: others}, "load-export": {id: "list-ada"}, "start-import": {user: others, body: "{}"},

	"list-followers": {}, "list-following": {}, "list-friends": {}, "list-mutuals": {}, "get-path": {}, "list-suggestions": {},
	"get-relation": {}, "list-relations": {queries: []string{"?ids={other}"}}, "list-friend-requests": {queries: []string{"?direction=in", "?direction=out"}}, "list-blocks": {}, "list-mutes": {},
	"follow": {user: others}, "unfollow": {user: others}, "befriend": {user: others, body: `{"friend":"@ada"}`}, "unfriend": {user: others},
	"list-featured-accounts": {}, "feature-account": {user: others}, "unfeature-account": {user: others},
	"set-follow-options": {user: others, body: `{"notify":true}`}, "set-mute-options": {user: others, body: "{}"},
	"set-account-note": {user: others, body: `{"text":"x"}`}, "dismiss-suggestion": {user: others},
	"block": {user: others}, "unblock": {user: others}, "mute": {user: others}, "unmute": {user: others},

	"list-notifications": {queries: []string{"", "?grouped=true"}}, "count-unread": {}, "read-notifications": {id: "hidden", body: `{"up_to":"{id}"}`},
	"get-notification-policy": {}, "set-notification-policy": {body: `{"for_new_accounts":"accept"}`}, "list-filtered-notifications": {},
	"list-notification-requests": {}, "accept-notification-request": {id: "hidden"}, "dismiss-notification-request": {id: "hidden"},
	"get-notification-preferences": {}, "set-notification-preferences": {body: `{"like":"all"}`},
	"list-channel": {}, "publish": {body: `{"channel":"nobody-listens","message":"x"}`},

	"vote": {id: "hidden", body: `{"choices":[0]}`}, "bookmark-post": {id: "hidden"}, "unbookmark-post": {id: "hidden"}, "pin-post": {id: "hidden"}, "unpin-post": {id: "hidden"},
	"get-posting-defaults": {}, "set-posting-defaults": {user: others, body: `{"sensitive":true}`},
	"list-followed-tags": {}, "follow-tag": {}, "unfollow-tag": {},
	"list-featured-tags": {}, "feature-tag": {tag: "123"}, "unfeature-tag": {tag: "late"},
	"get-community": {}, "describe-community": {body: `{"rules":[" "]}`}, "set-community-picture": {body: "x"}, "remove-community-picture": {},
	"set-community-logo": {body: "x"}, "remove-community-logo": {}, "set-community-icon": {body: "x"}, "remove-community-icon": {}, "get-admin-overview": {aggregates: true},
	"timeline-context": {id: "posts", queries: []string{"?ids={id}"}},
	"get-terms":        {}, "set-terms": {body: `{"text":"x"}`}, "get-privacy-policy": {}, "set-privacy-policy": {body: `{"text":"x"}`},
	"list-bookmarks": {queries: []string{"", "?sort=saved"}}, "list-liked": {queries: []string{"", "?sort=saved"}}, "list-pins": {}, "get-muted-words": {}, "mute-words": {user: others, body: `{"words":[]}`},
	"list-follow-requests": {}, "approve-follower": {user: others}, "decline-follower": {user: others}, "remove-follower": {user: others},
	"list-channels": {}, "create-channel": {body: `{"title":" "}`}, "delete-channel": {}, "list-channel-members": {}, "add-channel-member": {user: "ada"}, "remove-channel-member": {user: "ada"},

	"get-security": {}, "set-email": {user: "deleted", body: `{"email":"a@example.org","password":"a long password"}`}, "confirm-email": {},
	"ask-for-reset": {body: `{"username":"{me}"}`}, "reset-password": {body: `{"new_password":"a long password"}`},
	"list-passkeys": {}, "get-passkey-options": {user: others, body: `{"password":"x"}`}, "add-passkey": {user: others, body: `{"name":"x","credential":{}}`},
	"remove-passkey": {user: others, id: "list-ada", body: `{"password":"x"}`}, "get-passkey-challenge": {body: `{"username":1}`}, "get-passkey-ticket": {body: `{"credential":{}}`},
	"begin-sso": {}, "finish-sso": {body: `{"flow":"x","query":""}`}, "sign-up-by-sso": {body: `{"identity":"x","username":"ada"}`},
	"link-sso": {body: `{"identity":"x","username":"ada","password":"x"}`}, "unlink-sso": {user: others, body: `{"password":"x"}`},
	"list-sso-links": {}, "get-sso-link": {}, "set-sso-link": {body: `{}`}, "remove-sso-link": {},
	"get-sso-provider": {}, "set-sso-provider": {body: `{}`}, "remove-sso-provider": {}, "confirm-deletion": {user: others, body: `{"password":"x"}`},
	"enrol-two-factor": {user: others, body: `{"password":"x"}`}, "enable-two-factor": {user: others, body: `{"code":"1"}`}, "disable-two-factor": {user: others, body: `{"password":"x"}`},

	"set-reply-policy": {id: "hidden", body: `{"reply_policy":"mentioned"}`}, "hide-reply": {id: "hidden"}, "unhide-reply": {id: "hidden"},
	"get-auto-delete": {}, "set-auto-delete": {body: `{"days":0}`}, "get-account-links": {}, "export-for-owner": {},
	"correct-email":    {body: `{"username":"{me}","password":"a guess","email":"a@example.org"}`},
	"export-suspended": {body: `{"username":"{me}","password":"a guess"}`}, "delete-suspended": {body: `{"username":"{me}","password":"a guess"}`},
	"list-sign-up-rules": {}, "add-sign-up-rule": {body: `{"value":"x"}`}, "remove-sign-up-rule": {id: "list-ada"}, "import-sign-up-rules": {body: "x"},
	"get-sign-up-challenge": {queries: []string{"?username=ada"}, aggregates: true},
	"report":                {id: "unreportable", body: `{"post":"{id}","reason":"spam"}`}, "appeal": {id: "list-ada", body: `{"action":"{id}","text":"x"}`},
	"moderate": {id: "hidden", body: `{"post":"{id}","action":"remove","reason":"spam"}`}, "list-reports": {}, "list-actions": {}, "inspect-users": {}, "inspect-user": {}, "inspect-posts": {},
	"moderate-reports": {id: "hidden", body: `{"reports":["{id}"],"action":"dismiss"}`}, "list-staff": {}, "list-user-reports": {}, "list-user-actions": {},
	"plan-purge": {}, "count-auto-delete": {body: `{"days":0}`},
	"list-moderation-notes": {}, "add-moderation-note": {user: "deleted", body: `{"text":"x"}`}, "remove-moderation-note": {user: "deleted", id: "list-ada"},
	"give-reset-code": {user: "deleted"}, "set-role": {user: "deleted", body: `{"role":"admin"}`}, "get-settings": {}, "change-settings": {body: "{}"},
	"list-filters": {}, "add-filter": {body: `{"phrase":" ","action":"hold"}`}, "remove-filter": {id: "list-ada"}, "list-invites": {}, "invite": {body: "{}"}, "end-invite": {},

	"resolve":         {queries: []string{"?q=@ada@example.org"}},
	"restore-account": {body: `{"step":"finish","account":"x","taken":"2020-01-01T00:00:00Z"}`}, "list-overdue": {}, "release-overdue": {body: `{}`}, "drop-overdue": {body: `{}`},

	"list-domain-rules": {}, "set-domain-rule": {body: `{"action":"suspend"}`}, "remove-domain-rule": {},
	"list-servers": {}, "get-domain-impact": {}, "export-blocklist": {}, "import-blocklist": {body: "#domain"},
	"list-relays": {}, "add-relay": {body: `{"url":"x"}`}, "remove-relay": {id: "list-ada"},
	"list-blocklist-subscriptions": {}, "subscribe-to-blocklist": {body: `{"url":"x"}`}, "set-blocklist-mode": {id: "list-ada", body: `{"automatic":true}`},
	"preview-blocklist": {id: "list-ada"}, "apply-blocklist": {id: "list-ada", body: `{"token":"x"}`}, "unsubscribe-from-blocklist": {id: "list-ada"},
	"list-blocked-domains": {}, "block-domain": {}, "unblock-domain": {}, "load-import-failures": {id: "list-ada"},
	"set-aliases": {body: `{"aliases":[]}`}, "move": {body: `{"to":"@ada@example.org","password":"x"}`}, "cancel-move": {},

	"list-announcements": {}, "dismiss-announcement": {id: "hidden"}, "add-reaction": {id: "hidden"}, "remove-reaction": {id: "hidden"}, "list-all-announcements": {},
	"create-announcement": {body: `{"text":" "}`}, "replace-announcement": {id: "hidden", body: `{"text":"x"}`}, "remove-announcement": {id: "hidden"},

	"list-content-filters": {}, "create-content-filter": {body: `{"title":" ","contexts":["home"]}`}, "get-content-filter": {id: "list-ada"},
	"update-content-filter": {id: "list-ada", body: "{}"}, "delete-content-filter": {id: "list-ada"}, "mute-post": {id: "hidden"}, "unmute-post": {id: "hidden"},
	"get-markers": {}, "set-marker": {id: "hidden", body: `{"last_read_id":"{id}"}`}, "dismiss-notification": {id: "hidden"}, "clear-notifications": {queries: []string{"?group_key=none"}},
	"count-unread-conversations": {}, "hide-conversation": {id: "list-ada"}, "count-reports": {},

	"list-conversations": {}, "list-conversation-posts": {id: "conversations"}, "read-conversation": {id: "conversations"},

	"list-lists": {}, "get-list": {id: "lists"}, "list-list-members": {id: "lists"}, "create-list": {body: `{"title":"another"}`},
	"rename-list": {id: "others' lists", body: `{"title":"mine"}`}, "delete-list": {id: "others' lists"},
	"add-to-list": {id: "others' lists", user: "ada"}, "remove-from-list": {id: "others' lists", user: "ada"},

	"list-application-keys": {}, "create-application-key": {body: `{"application":"x"}`}, "revoke-application-keys": {body: `{"application":"x"}`},
	"log-in-application-user":  {body: `{"external_id":"ada","username":"ada"}`},
	"log-out-application-user": {body: `{"external_id":"ada"}`},
	"delete-application-user":  {body: `{"external_id":"ada"}`},

	"list-access": {}, "enable-access": {}, "list-access-keys": {}, "create-access-key": {user: others}, "revoke-access-key": {user: others},

	"list-webhooks": {}, "get-webhook": {id: "webhooks"}, "list-webhook-deliveries": {id: "webhooks"},
	"create-webhook": {body: `{"url":"https://example.com/another","events":["like"]}`},
	"update-webhook": {id: "others' webhooks", body: `{"description":"mine"}`}, "delete-webhook": {id: "others' webhooks"},
	"redeliver": {id: "others' webhooks"}, "rotate-webhook-secret": {id: "others' webhooks"}, "test-webhook": {id: "others' webhooks"},

	"list-queues": {}, "delete-queue": {}, "list-jobs": {}, "add-job": {body: `{"payload":1,"run_at":"2000-06-01T00:00:00Z"}`}, "lease-jobs": {body: "{}"},
	"get-job": {id: "jobs"}, "delete-job": {id: "others' jobs"}, "retry-job": {id: "others' jobs"},
	"complete-job": {id: "others' jobs", body: aLease}, "fail-job": {id: "others' jobs", body: aLease}, "extend-job": {id: "others' jobs", body: aLease},
	"list-schedules": {}, "set-schedule": {body: `{"cron":"0 0 1 6 *","payload":1}`}, "delete-schedule": {},
	"add-jobs": {body: `{"jobs":[{"payload":1,"run_at":"2000-06-01T00:00:00Z"}]}`}, "snooze-job": {id: "others' jobs", body: `{"lease":"a-guess","seconds":5}`},
	"pause-queue": {}, "resume-queue": {}, "retry-dead-jobs": {},
	"list-worker-tokens": {}, "create-worker-token": {body: "{}"}, "revoke-worker-token": {id: "others' tokens"},

	"docs": {}, "openapi.json": {}, "healthz": {aggregates: true}, "readyz": {aggregates: true}, "metrics": {aggregates: true},
	"explain": {id: "posts and accounts", queries: []string{"", ":{other}"}}, "locate": {queries: []string{"?key=grape"}}, "plan": {queries: []string{"?add=100"}, aggregates: true},
	"get-health": {aggregates: true}, "get-load": {aggregates: true}, "list-members": {aggregates: true}, "list-partitions": {queries: []string{"", "?digest=true"}}, "get-ring": {aggregates: true},
	"cancel-leave": {}, "confirm-cluster": {}, "renew-certificate": {},

	"get-status": {aggregates: true}, "get-links": {}, "get-overview": {}, "get-history": {}, "list-events": {}, "get-insights": {}, "export-partition": {}, "repair": {}, "backup": {}, "restore": {body: "x"}, "leave": {}, "forget": {},
	"restore-lost":         {body: `{"step":"begin","cluster":"x","taken":"2020-01-01T00:00:00Z"}`},
	"change-ring":          {body: `{"copies":3}`},
	"start-empty":          {},
	"send-test-email":      {},
	"get-cluster-settings": {}, "change-cluster-settings": {}, "create-join-token": {}, "list-backups": {}, "list-lost-files": {},
	"get-backup-key": {},
	"revoke-node":    {}, "get-secret": {}, "rotate-secret": {}, "finalize-upgrade": {}, "take-over": {body: "x"},
}

// request is a path with its query, and a body.
type request struct {
	path, body string
	paged      bool // whether to read the list page by page, too
}

// requests returns the requests that an operation's rule defines for the viewer.
func (v *viewing) requests(op *apiOperation) []request {
	r := rules[op.ID]
	list := slices.ContainsFunc(op.Parameters, func(p *apiParameter) bool { return p.Name == "cursor" })
	queries := r.queries
	if len(queries) == 0 {
		queries = []string{""}
	}
	var all []request
	for i, query := range queries {
		all = append(all, request{op.path + query, r.body, list && i < 2})
	}
	kind, withAccounts := strings.CutSuffix(r.id, " and accounts")
	ids := v.things(kind)
	if withAccounts {
		ids = append(ids, "@ada", "@"+banned, v.who[banned].ID)
	}
	if r.id == "conversations" {
		ids = v.conversations()[:1] // their ids have the same timestamp, and would be indistinguishable
	}
	for _, p := range []struct {
		name   string
		values []string
	}{
		{"id", ids}, {"user", v.persons(r.user)}, {"other", []string{"@ada", "@eve", v.who["blocker"].ID, v.who[banned].ID}}, {"tag", strings.Fields(cmp.Or(r.tag, "grape hush late"))},
		{"channel", []string{"news"}}, {"delivery", ids[:min(1, len(ids))]}, {"code", []string{"a-guess"}}, {"access_key", []string{"a-guess"}}, {"access", []string{"webhook~a-guess"}}, {"node", []string{"node-a"}},
		{"queue", v.queues(op)}, {"name", []string{"yearly"}}, {"me", []string{v.viewer}}, {"timeline", []string{"home"}},
		{"quote", ids[:min(1, len(ids))]},
		{"rules", []string{"mailboxes"}}, {"shortcode", []string{"tea"}}, {"domain", []string{"not_a_domain"}},
		{"account", []string{"@ada"}},
	} {
		all = fill(all, "{"+p.name+"}", p.values)
	}
	return all
}

// fill replaces a parameter by each of its values.
func fill(all []request, parameter string, values []string) []request {
	var filled []request
	for _, a := range all {
		if !strings.Contains(a.path+a.body, parameter) {
			filled = append(filled, a)
			continue
		}
		for _, value := range values {
			filled = append(filled, request{strings.ReplaceAll(a.path, parameter, value), strings.ReplaceAll(a.body, parameter, value), a.paged})
		}
	}
	return filled
}

func (v *viewing) persons(which string) []string {
	var names []string
	for _, who := range append([]string{banned}, people...) {
		if which == "" || which == who || which == others && who != v.viewer {
			names = append(names, "@"+who)
		}
	}
	return names
}

// queues returns the names of queues. An operation that changes one names only those of others.
func (v *viewing) queues(op *apiOperation) (names []string) {
	for _, who := range queueOwners {
		if who != v.viewer || op.changes() == "" {
			names = append(names, "of-"+who)
		}
	}
	if op.changes() == "" {
		names = append(names, social.PostsQueue)
	}
	return names
}

// conversations returns the ids of the conversations to which the direct posts belong.
func (v *viewing) conversations() []string {
	var ids []string
	for _, n := range v.notes {
		var readers []string
		for _, name := range n.mentions {
			readers = append(readers, v.who[name].ID)
		}
		id := schema.ConversationID(v.who[n.by].ID, readers)
		if n.to == social.Direct && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// things returns the ids of the items that a rule selects, in order of creation.
func (v *viewing) things(which string) []string {
	kind, foreign := strings.CutPrefix(which, "others' ")
	var ids []string
	for _, name := range v.made {
		isPost := slices.ContainsFunc(v.notes, func(n *worldPost) bool { return n.name == name && (which == "posts" || !v.shows(n, v.viewer)) })
		switch which {
		case name:
		case "unreportable":
			if !isPost || v.postNamed(name).isReportableBy(v.viewer) {
				continue
			}
		case "posts", "hidden":
			if !isPost {
				continue
			}
		default:
			if !strings.HasPrefix(name, strings.TrimSuffix(kind, "s")+"-") || kind == "" || foreign && v.owners[name] == v.viewer {
				continue
			}
		}
		ids = append(ids, v.ids[name])
	}
	return ids
}
