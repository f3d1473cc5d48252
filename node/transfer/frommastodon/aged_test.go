package frommastodon_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"grapevine/node/transfer/frommastodon"
	"grapevine/testnet/testenv"
)

// sources has, for the names in the report, what follows FROM in a query for all the rows that they have to account for.
var sources = map[string]string{
	"members, deleted members": "(select id from accounts where domain is null and id > 0 union select account_id from users) r", "accounts of other servers": "accounts where domain is not null",
	"posts, reposts": "statuses where deleted_at is null", "likes": "favourites", "bookmarks": "bookmarks", "notifications": "notifications", "read markers": "markers",
	"follows": "follows", "follow requests": "follow_requests", "blocks": "blocks", "mutes": "mutes", "notes on accounts": "account_notes",
	"apps": "oauth_applications", "tokens": "oauth_access_tokens", "lists": "lists", "members of lists": "list_accounts", "filters": "custom_filters",
	"keywords of filters": "custom_filter_keywords", "followed hashtags": "tag_follows", "featured hashtags": "featured_tags", "muted threads": "conversation_mutes",
	"scheduled posts": "scheduled_statuses", "conversations": "account_conversations", "rules for automatic deletion": "account_statuses_cleanup_policies",
	"reports": "reports", "warnings": "account_warnings", "appeals": "appeals", "entries of the audit log": "admin_action_logs", "notes of moderators": "account_moderation_notes",
	"rules for domains": "domain_blocks", "relays": "relays", "invitations": "invites", "announcements": "announcements", "reactions to announcements": "announcement_reactions",
	"blocks of IP addresses": "ip_blocks", "blocks of email domains": "email_domain_blocks", "blocks of email addresses": "canonical_email_blocks",
}

func TestEveryRowOfAnAgedDatabaseArrivesOrIsNamed(t *testing.T) {
	t.Parallel()
	for seed := range testenv.Seeds(8) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			withCommunity(t, func(f *fixture) {
				if seed%2 == 1 {
					f.load("mastodon-4.7.sql")
				}
				f.takeOverAged(seed)
			})
		})
	}
}

func TestEveryRowOfARealDatabaseThatWasAgedArrivesOrIsNamed(t *testing.T) {
	t.Parallel()
	for seed := range testenv.Seeds(2) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { withRecorded(t, func(f *fixture, _ recordedLogins) { f.takeOverAged(seed) }) })
	}
}

func (f *fixture) takeOverAged(seed int) {
	f.exec(fmt.Sprint("alter database postgres set grapevine.seed = ", seed))
	f.load("age.sql")
	f.takeOver(copyOnly, oneChunk)
	f.exec("call tidy()")
	f.takeOver(oneChunk)

	// One more run finds what fan-out has removed since, and must name everything again.
	named := map[string][]string{}
	report := f.takeOver(oneChunk, func(cfg *frommastodon.Config) {
		cfg.Named = func(note, name string) { named[note] = append(named[note], name) }
	})
	f.Equal("", changes(report))
	isLeftOut := func(tables, id string) bool {
		for note, names := range named {
			if slices.Contains(names, id) && slices.ContainsFunc(strings.Split(tables, ", "), func(t string) bool { return strings.HasPrefix(note, "left out: "+t+" ") }) {
				return true
			}
		}
		return false
	}
	for tables, rows := range sources {
		arrived, unnamed := 0, slices.DeleteFunc(f.column("select coalesce(id, 0)::text from "+rows), func(id string) bool { return isLeftOut(tables, id) })
		for _, t := range report.Tables {
			if slices.Contains(strings.Split(tables, ", "), t.Name) {
				arrived += t.Cluster
			}
		}
		if len(unnamed) > arrived {
			f.T.Errorf("%d %s have arrived, but the report names none of %v", arrived, tables, unnamed)
		}
	}

	// Visitors find what the report counts.
	const visible = `select a.id from accounts a join users u on u.account_id = a.id where domain is null and a.id > 0 and suspended_at is null and silenced_at is null
		and to_jsonb(a)->>'requested_deletion_at' is null group by 1 having bool_and(approved is true and confirmed_at is not null)`
	for _, id := range f.column("select id::text from (" + visible + ") r") {
		f.answers([]exchange{{visitor, "GET /api/v1/accounts/" + id, "id", id}})
		f.Equal("200", f.ask(visitor, "GET /api/v1/accounts/"+id+"/statuses").Code)
	}
	for _, id := range f.column("select id::text from statuses where visibility = 0 and deleted_at is null and reblog_of_id is null and account_id in (" + visible + ")") {
		if !isLeftOut("posts", id) {
			f.answers([]exchange{{visitor, "GET /api/v1/statuses/" + id, "id", id}})
		}
	}
}
