package frommastodon

import (
	"context"
	"fmt"

	"grapevine/services/social"
)

// absence is a note about rows that no table of records accounts for. rows follows FROM in a query for them, and calls them r.
type absence struct{ needs, rows, text string }

func whole(table, what string) absence { return absence{table, table + " r", "left out: " + what} }

// orphaned returns the absence of rows whose column refers to a missing row of another table.
func orphaned(table, column, parents, what string) absence {
	return absence{table, table + " r where not exists (select from " + parents + " p where p.id = r." + column + ")", "left out: " + what + " is missing"}
}

// crowded returns the absence of what a member or a list has beyond a limit.
func crowded(table, owner string, most int, text string) absence {
	return absence{table, fmt.Sprintf("(select %s as id from %s group by 1 having count(*) > %d) r", owner, table, most), fmt.Sprintf(text, most)}
}

// beyond returns the absence of the newest rows, if the community has more than a limit.
func beyond(table, condition string, most int, what string) absence {
	return absence{
		table, fmt.Sprintf("(select id from %s where %s order by id offset %d) r", table, condition, most), fmt.Sprintf("only %d %s work here; delete as many as are counted", most, what),
	}
}

var absent = []absence{
	whole("webhooks", "webhooks of admins"), whole("instance_moderation_notes", "moderators' notes on other servers"), whole("account_warning_presets", "presets for warnings"),
	whole("email_subscriptions", "visitors' subscriptions by email"), whole("collections", "collections of accounts"), whole("preview_cards", "link previews of old posts"),
	whole("rule_translations", "translations of rules"), whole("severed_relationships", "records of follows that a block has ended"), whole("generated_annual_reports", "annual reports"),
	whole("login_activities", "members' histories of logins"), whole("backups", "archives that members have requested"),

	orphaned("mentions", "status_id", "statuses", "mentions whose post"), orphaned("mentions", "account_id", "accounts", "mentions whose account"),
	orphaned("status_edits", "status_id", "statuses", "edits whose post"), orphaned("status_pins", "status_id", "statuses", "pins whose post"),
	orphaned("identities", "user_id", "users", "links to single sign-on whose member"), orphaned("webauthn_credentials", "user_id", "users", "security keys whose member"),
	orphaned("web_push_subscriptions", "access_token_id", "oauth_access_tokens", "push subscriptions whose token"),
	{"polls", "polls r where not exists (select from statuses where id = r.status_id and poll_id = r.id)", "left out: polls whose post is missing"},
	{"users", "users r where exists (select from users where account_id = r.account_id and id < r.id)", "left out: users who share their account with an older one"},
	{"statuses", "statuses r where deleted_at is not null", "left out: posts and reposts that are marked as deleted"},
	{"site_uploads", "site_uploads r where var <> 'thumbnail'", "left out: the server's icons and mascot; upload them under Moderation > Appearance"},
	{"quotes", "quotes r where state <> 1", "left out: quotes that are not approved"},
	{
		"media_attachments", `media_attachments r where not exists (select from statuses where id = r.status_id and coalesce(r.id = any (ordered_media_attachment_ids), true))
			and not exists (select from scheduled_statuses where id = r.scheduled_status_id) and (status_id is not null or coalesce(created_at <= {{now}} - interval '20 hours', true))`,
		"left out: media that an edit has removed from a post, or that belong to none",
	},
	{"users", "users r where chosen_languages is not null", "left out: members' choices of languages for the public timelines"},

	crowded("list_accounts", "list_id", 1000, "lists with more than %d accounts show only so many"),
	crowded("tag_follows", "account_id", 1000, "members who follow more than %d hashtags get the posts of only so many"),
	crowded("status_pins", "account_id", social.MaxPins, "accounts with more than %d pins may show only so many"),
	crowded("featured_tags", "account_id", social.MaxFeaturedTags, "accounts that feature more than %d hashtags may show only so many"),

	crowded("lists", "account_id", social.MaxLists, "members with more than %d lists may see only so many"),
	crowded("custom_filters", "account_id", social.MaxContentFilters, "members with more than %d filters may have only so many applied"),
	crowded("custom_filter_keywords", "(select account_id from custom_filters where id = custom_filter_id)", social.MaxFilterEntries, "members with more than %d keywords in filters may have only so many applied"),
	crowded("conversation_mutes", "account_id", social.MaxMutedThreads, "members who have muted more than %d threads keep only the newest muted"),
	crowded("account_domain_blocks", "account_id", social.MaxDomainBlocks, "members who block more than %d domains may have only so many applied"),
	beyond("custom_emojis", "domain is null and not disabled", 2*social.MaxEmoji, "custom emoji"), beyond("announcements", "published", social.MaxAnnouncements, "announcements"),
	beyond("relays", "state in (1, 2)", social.MaxRelays, "relays"), beyond("domain_blocks", "true", social.MaxDomainRules, "rules for domains"),
	{"account_deletion_requests", "account_deletion_requests r", "suspended accounts that Mastodon would have deleted stay suspended until a moderator deletes them"},
	{
		"users", `accounts r where {{member "r.id"}} and not {{column "r" "accounts" "indexable" "false"}}`,
		"members who have not opted in to search are also closed to search engines, until they change that under Settings > Privacy",
	},
	{"accounts", "accounts r where silenced_at is not null", "limited accounts show their posts only to their followers, also on their profiles"},
}

// listLeftOut adds to the report what no record says.
func (m *Migration) listLeftOut(ctx context.Context) error {
	err := each(ctx, absent, func(ctx context.Context, a absence) error {
		if !m.source.has(a.needs) {
			return nil
		}
		var n int64
		return m.source.each(ctx, "select coalesce(r.id, 0)::bigint from "+a.rows, nil, []any{&n}, func() error {
			m.note(noteOnRows(a.text, n))
			return nil
		})
	})
	if m.source.last > newestMigration {
		m.note(noteOnRows("the database has a migration that this release does not know; it has all the tables and columns that are needed", m.source.last))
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
		{true, "copies of other servers' media are not copied; they are fetched again when somebody looks at them"},
		{env.pushKey == nil, "without VAPID_PRIVATE_KEY, apps get no push messages until they subscribe again"},
	} {
		if setting.applies {
			m.note(Note{Text: setting.text})
		}
	}
	return err
}
