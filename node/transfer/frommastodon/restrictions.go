package frommastodon

import (
	"strings"

	"grapevine/services/social"
)

// restriction is one of Mastodon's that does not exist here as it is. It is in force if any of its causes is.
type restriction struct {
	on, set     []string // variables that are true, and variables that have any value
	needs, rows string   // a table or a column, and what follows FROM in a query for the causes

	signUp social.SignUpMode // the most open mode that can replace it, if any can
	text   string
	unless func(Env) bool // if set, it reports whether the restriction is kept after all
}

// siteRows returns the rows of the server's settings whose whole names and values match regular expressions.
func siteRows(name, value string) string {
	return `settings s where {{column "s" "settings" "thing_id" "null"}} is null and var ~ '^(` + name + `)$' and btrim(value, E'-. \n''"') ~* '^(` + value + `)$'`
}

// Values for siteRows.
const yes, no = "true|t|1", "false|f|0"

const closeToVisitors = "; `grapevine community set --members-only` closes everything to them, but needs federation to be off"

// restrictions has those of the whole server, and those that no record has a place for.
var restrictions = []restriction{
	// Who can sign up. Moderators do not see an applicant's address, so their approval cannot replace an allow list.
	{on: []string{"SINGLE_USER_MODE", "OMNIAUTH_ONLY"}, signUp: social.SignUpClosed, text: "the ban on signing up with a password"},
	{set: allowedDomains, unless: func(e Env) bool { return e.mailDomains(allowedDomains) != nil }, signUp: social.SignUpInvite, text: "the pattern of allowed email domains"},
	{set: []string{"SSO_ACCOUNT_SIGN_UP"}, signUp: social.SignUpInvite, text: "signing up at another website"},
	{set: deniedDomains, unless: func(e Env) bool { return e.mailDomains(deniedDomains) != nil }, signUp: social.SignUpApproval, text: "the pattern of refused email domains"},
	{set: []string{"PAM_CONTROLLED_SERVICE"}, signUp: social.SignUpApproval, text: "usernames that PAM reserves"},
	{needs: "username_blocks", rows: "username_blocks", signUp: social.SignUpApproval, text: "blocks of usernames"},
	{rows: siteRows("reserved_usernames", `.*\w.*`), signUp: social.SignUpApproval, text: "reserved_usernames"},
	{rows: siteRows("captcha_enabled", yes), signUp: social.SignUpApproval, text: "captcha_enabled"},
	{rows: siteRows("min_age", `[1-9]\d*`), signUp: social.SignUpApproval, text: "min_age"},
	{needs: "email_domain_blocks", rows: "email_domain_blocks", text: "not kept: a block of an email domain does not cover other domains that use it as their mail server"},
	{rows: siteRows("require_invite_text", yes), text: "not kept: require_invite_text; applicants need not give a reason"},
	{rows: siteRows("registrations_mode", "open|approved"), text: "not kept: new members need not confirm an email address unless some are blocked, and open sign-up stays open while moderators are away; see `grapevine community set --help`"},

	// Who can log in.
	{on: []string{"OMNIAUTH_ONLY"}, unless: func(e Env) bool { return e.provider.Only }, text: "not kept: members who have a password can log in with it, whatever the provider of single sign-on says"},
	{on: otherSignOns, text: "left out: single sign-on other than OpenID Connect; suspend the members whom your directory has disabled, since all can set a password by email"},
	{on: []string{"OIDC_ENABLED"}, unless: func(e Env) bool { return e.provider.Issuer != "" }, text: "left out: single sign-on, because OIDC_ISSUER or OIDC_CLIENT_ID is missing"},
	{needs: "user_roles.require_2fa", rows: "user_roles where require_2fa", text: "require_2fa of roles now applies to all moderators and admins, and to no other member"},

	// What visitors and other servers can read.
	{on: limitedModes, text: "stricter: the community becomes members-only, and does not federate; to federate with the allow list, open it to visitors"},
	{on: []string{"DISALLOW_UNAUTHENTICATED_API_ACCESS"}, text: "not kept: visitors can read public posts through the API" + closeToVisitors},
	{rows: siteRows("timeline_preview", no), text: "not kept: timeline_preview; visitors can read the public timelines" + closeToVisitors},
	closedFeed("local_live_feed_access"), closedFeed("remote_live_feed_access"), closedFeed("local_topic_feed_access"), closedFeed("remote_topic_feed_access"),
	{
		needs: "statuses.content_type", rows: "(select) one where not exists (select from " + siteRows(`timeline_preview|\w+_feed_access`, ".*") + ")",
		text: "not kept: glitch-soc's default for the public timelines; visitors can read them" + closeToVisitors,
	},
	{
		needs: "statuses.local_only", rows: "(select) one",
		text: "not kept: an emoji in its text does not make a new post local-only; tell your members",
	},
	{rows: siteRows("noindex", yes), text: "not kept: noindex as the default for new members"},
	{rows: siteRows("default_federation", no), text: "not kept: default_federation as the default for new members"},
	{rows: siteRows("outgoing_spoilers", ".+"), text: "not kept: outgoing_spoilers; posts go to other servers without that content warning"},
	{rows: siteRows("activity_api_enabled", no), text: "not kept: activity_api_enabled; visitors can read the weekly activity"},
	{rows: siteRows("show_(reblogs|replies)_in_public_timelines", no), text: "not kept: show_reblogs_in_public_timelines and show_replies_in_public_timelines"},
	{
		needs: "accounts.show_media", rows: `accounts a where domain is null and not (show_media and {{column "a" "accounts" "show_media_replies" "true"}} and {{column "a" "accounts" "show_featured" "true"}})`,
		text: "not kept: show_media, show_media_replies and show_featured; profiles have all their tabs",
	},

	// What is recommended.
	{rows: siteRows("trends", no), text: "not kept: the setting trends; they cannot be turned off"},
	{rows: "(select) one where not exists (select from " + siteRows("trendable_by_default", yes) + ")", text: "not kept: trendable_by_default; trends need no approval"},
	{rows: siteRows("trending_status_cw", no), text: "not kept: trending_status_cw"},
	{needs: "preview_card_providers.trendable", rows: "preview_card_providers where not trendable", text: "not kept: links of publishers that are not trendable can trend; see `grapevine trends remove`"},
	{needs: "tags.listable", rows: "tags where not listable or not usable", text: "not kept: hashtags that are not listable or not usable can be found in search, and have pages"},
	{rows: siteRows("disallowed_hashtags", `.*\w.*`), text: "not kept: disallowed_hashtags; see `grapevine community block`"},

	// What moderators and members have decided.
	{needs: "notification_policies.for_bots", rows: "notification_policies where for_bots > 0", text: "not kept: for_bots of notification policies; bots notify like other accounts"},

	// Limits.
	{
		set: strings.Fields(`MAX_TOOT_CHARS MAX_BIO_CHARS MAX_DISPLAY_NAME_CHARS MAX_PROFILE_FIELDS MAX_PINNED_TOOTS MAX_POLL_OPTIONS MAX_POLL_OPTION_CHARS
			MAX_IMAGE_SIZE MAX_VIDEO_SIZE MAX_EMOJI_SIZE MAX_REMOTE_EMOJI_SIZE MAX_FOLLOWS_THRESHOLD MAX_FOLLOWS_RATIO MAX_SESSION_ACTIVATIONS
			MAX_FEED_HASHTAGS MAX_SEARCH_RESULTS MAX_TRENDING_TAGS SESSION_RETENTION_PERIOD`),
		text: "not kept: Grapevine's own limits apply",
	},
	{rows: siteRows("media_cache_retention_period", `[1-9]\d*`), text: "not kept: media_cache_retention_period"},
	{rows: siteRows("backups_retention_period", `[1-9]\d*`), text: "not kept: backups_retention_period"},
	{set: []string{"http_proxy", "http_hidden_proxy"}, text: "not kept: the proxy for requests to other servers"},
	{set: []string{"SELF_DESTRUCT"}, signUp: social.SignUpClosed, text: "shutting the server down for good"},
}

func closedFeed(setting string) restriction {
	return restriction{rows: siteRows(setting, "(?!public$).+"), text: "not kept: " + setting + "; members and visitors can read the public timelines" + closeToVisitors}
}
