package frommastodon

import (
	"context"
	"fmt"
)

// absent lists what Mastodon has and Grapevine lacks. rows follows FROM in a query for them.
var absent = []struct{ needs, rows, text string }{
	{"identities", "identities", "left out: links to single sign-on"},
	{"webauthn_credentials", "webauthn_credentials", "left out: security keys"},
	{"relays", "relays where state = 2", "left out: relays; subscribe again with `grapevine community relays add`"},
	{"webhooks", "webhooks", "left out: webhooks of admins"},
	{"appeals", "appeals where approved_at is null and rejected_at is null", "left out: open appeals; their members can appeal again"},
	{"admin_action_logs", "admin_action_logs", "left out: entries of the audit log, other than warnings and suspensions"},
	{"instance_moderation_notes", "instance_moderation_notes", "left out: moderators' notes on other servers"},
	{"email_subscriptions", "email_subscriptions", "left out: visitors' subscriptions by email"},
	{"account_warning_presets", "account_warning_presets", "left out: presets for warnings"},
	{"account_statuses_cleanup_policies", "account_statuses_cleanup_policies where enabled", "left out: members' rules for deleting their old posts automatically"},
	{"users", "users where chosen_languages is not null", "left out: members' choices of languages for the public timelines"},
	{"collections", "collections", "left out: collections of accounts"},
	{"preview_cards", "preview_cards", "left out: link previews of old posts"},
	{"account_deletion_requests", "account_deletion_requests", "suspended accounts that Mastodon would have deleted stay suspended until a moderator deletes them"},
	{
		"users", `users join accounts a on a.id = account_id where not {{column "a" "accounts" "indexable" "false"}}`,
		"members who have not opted in to search are also closed to search engines, until they change that under Settings > Privacy",
	},
	{"accounts", "accounts where silenced_at is not null", "limited accounts show their posts only to their followers, also on their profiles"},
	{
		"media_attachments", "media_attachments m join statuses s on s.id = status_id where s.local and s.edited_at is not null and m.id <> all (s.ordered_media_attachment_ids)",
		"left out: media that an edit has removed from a post",
	},
	{"notifications", "{{floors}}", "members with more than 1,000 notifications keep the newest"},
	{"list_accounts", "(select from list_accounts group by list_id having count(*) > 1000) lists", "lists with more than 1,000 accounts show only 1,000"},
	{"tag_follows", "(select from tag_follows group by account_id having count(*) > 1000) members", "members who follow more than 1,000 hashtags get the posts of only 1,000"},
	{"statuses", "statuses where visibility > 3 and deleted_at is null", "limited posts, and those with an unknown visibility, become direct posts to their audience"},
	{"media_attachments", "media_attachments where remote_url <> '' and file_file_name is not null", "copies of other servers' media are not copied; they are fetched again when somebody looks at them"},
	{"statuses", "statuses where not local", "posts of other servers expire like any other, unless a member has interacted with them; see `grapevine community set --remote-days`"},
}

// listLeftOut adds to the report what no record says.
func (m *Migration) listLeftOut(ctx context.Context) error {
	for _, a := range absent {
		n := Note{Text: a.text}
		if m.source.has(a.needs) {
			if err := m.source.one(ctx, "select count(*) from "+a.rows, &n.Count); err != nil {
				return err
			}
		}
		if n.Count > 0 {
			m.note(n)
		}
	}
	env := m.cfg.Env
	for _, name := range switches() {
		if v := env.all[name]; v.value != "" && v.value != "true" && v.value != "false" {
			m.note(noteOn(fmt.Sprintf("%s in line %d", name, v.line), "variables that are not exactly true are off, as in Mastodon"))
		}
	}
	for _, setting := range []struct {
		applies bool
		text    string
	}{
		{env.isOn("S3_ENABLED") || env.value("CDN_HOST") != "", "old posts on other servers link to the bucket or CDN; keep it readable, or point its host at /system/ here"},
		{env.pushKey == nil, "without VAPID_PRIVATE_KEY, apps get no push messages until they subscribe again"},
	} {
		if setting.applies {
			m.note(Note{Text: setting.text})
		}
	}
	return m.listUnknown(ctx)
}
