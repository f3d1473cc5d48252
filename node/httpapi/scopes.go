package httpapi

import (
	"fmt"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/front/gateway"
	"grapevine/services/social"
)

// Two entries of scopeOperations are not scopes.
const (
	// noApps marks operations that need a login. They manage credentials, or create something that
	// would give access beyond a token's scopes or after its revocation.
	noApps social.Scope = ""
	// anyScope marks operations that every token may call, or whose service checks the scope.
	anyScope social.Scope = "*"
)

// scopeOperations lists, for each scope, the ids of the operations that require it of an OAuth
// app's token. An operation that is missing here is closed to apps, and fails a test.
var scopeOperations = map[social.Scope]string{
	anyScope:  "log-out stream",
	"profile": "get-current-session",

	"read:accounts":  "list-announcements get-user list-featured-tags list-users list-followers list-following list-friends list-mutuals list-suggestions list-featured-accounts get-path list-likes list-reposts get-posting-defaults",
	"write:accounts": "update-user feature-tag unfeature-tag set-avatar remove-avatar set-header remove-header dismiss-notice feature-account unfeature-account set-account-note dismiss-suggestion dismiss-announcement pin-post unpin-post set-posting-defaults",
	"read:follows":   "get-relation list-relations list-follow-requests list-friend-requests list-followed-tags",
	"write:follows":  "follow set-follow-options unfollow approve-follower decline-follower remove-follower befriend unfriend follow-tag unfollow-tag",
	"read:blocks":    "list-blocks list-blocked-domains",
	"write:blocks":   "block unblock block-domain unblock-domain",
	"read:mutes":     "list-mutes",
	"write:mutes":    "mute set-mute-options unmute mute-post unmute-post",
	"read:filters":   "get-muted-words list-content-filters get-content-filter",
	"write:filters":  "mute-words create-content-filter update-content-filter delete-content-filter",
	"read:lists":     "list-lists get-list list-list-members list-timeline",
	"write:lists":    "create-list rename-list delete-list add-to-list remove-from-list",

	"read:statuses": `get-post get-thread get-post-history list-quotes get-preview list-user-posts list-pins get-media-original get-media-preview get-media-video explain
		home-timeline mentions-timeline public-timeline tag-timeline list-trending-tags list-conversations list-conversation-posts count-unread-conversations get-markers
		list-trending-posts list-trending-links link-timeline timeline-context`,
	"write:statuses":      "set-reply-policy hide-reply unhide-reply create-post edit-post delete-post repost-post unrepost-post set-quote-policy revoke-quote vote set-marker",
	"write:media":         "upload-media get-media describe-media delete-media",
	"write:conversations": "read-conversation hide-conversation",
	"read:favourites":     "list-liked",
	"write:favourites":    "like-post unlike-post add-reaction remove-reaction",
	"read:bookmarks":      "list-bookmarks",
	"write:bookmarks":     "bookmark-post unbookmark-post",
	"read:search":         "search resolve",
	"write:reports":       "report appeal",

	"read:notifications": `list-notifications count-unread get-notification-preferences list-channels list-channel list-channel-members
		get-notification-policy list-filtered-notifications list-notification-requests`,
	"write:notifications": `read-notifications dismiss-notification clear-notifications set-notification-preferences
		set-notification-policy accept-notification-request dismiss-notification-request
		publish create-channel delete-channel add-channel-member remove-channel-member`,

	"admin:read":          "get-admin-overview list-actions list-sign-up-rules list-filters list-servers list-domain-rules get-domain-impact export-blocklist list-relays list-blocklist-subscriptions list-removed-trends list-all-announcements",
	"admin:read:accounts": "inspect-users get-account-links inspect-user inspect-posts list-staff list-user-actions list-moderation-notes",
	"admin:read:reports":  "list-reports count-reports list-user-reports plan-purge",
	"admin:write":         "moderate moderate-reports add-sign-up-rule remove-sign-up-rule import-sign-up-rules add-moderation-note remove-moderation-note remove-trend restore-trend create-announcement replace-announcement remove-announcement add-filter remove-filter set-domain-rule remove-domain-rule import-blocklist add-relay remove-relay subscribe-to-blocklist set-blocklist-mode preview-blocklist apply-blocklist unsubscribe-from-blocklist list-invites invite end-invite change-settings set-role describe-community set-terms set-privacy-policy set-community-picture remove-community-picture set-community-logo remove-community-logo set-community-icon remove-community-icon put-emoji update-emoji remove-emoji",

	noApps: `list-sessions renew-session end-session log-out-everywhere delete-user confirm-deletion give-reset-code
		get-security set-password set-email enrol-two-factor enable-two-factor disable-two-factor list-passkeys get-passkey-options add-passkey remove-passkey unlink-sso
		create-access-key list-access-keys revoke-access-key list-access enable-access
		get-auto-delete set-auto-delete count-auto-delete export-for-owner
		export-user start-export load-export import-user start-import load-import-failures set-aliases move cancel-move
		create-webhook list-webhooks get-webhook update-webhook delete-webhook rotate-webhook-secret test-webhook list-webhook-deliveries redeliver
		add-job add-jobs get-job list-jobs retry-job delete-job lease-jobs complete-job fail-job snooze-job extend-job
		list-queues pause-queue resume-queue retry-dead-jobs delete-queue list-schedules set-schedule delete-schedule
		create-worker-token list-worker-tokens revoke-worker-token`,
}

// scopeOf returns the entry of scopeOperations that lists an operation.
func scopeOf(operation string) (_ social.Scope, listed bool) {
	for scope, operations := range scopeOperations {
		if !strings.Contains(operations, operation) { // most do not
			continue
		}
		for id := range strings.FieldsSeq(operations) {
			if id == operation {
				return scope, true
			}
		}
	}
	return noApps, false
}

// checkScope fails if the request has the token of an app that lacks a scope.
func (x *exchange) checkScope(need social.Scope) error {
	switch {
	case x.who.App == "" || need == anyScope:
		return nil
	case need == noApps:
		return gateway.NewError(gateway.Forbidden, "", "no scope allows an app to do this; use the token of a login, from POST /v1/sessions")
	}
	return x.who.Need(need)
}

// documentScope returns the scope that an operation needs, and adds it to its documentation.
func documentScope(op *huma.Operation) social.Scope {
	scope, listed := scopeOf(op.OperationID)
	note := fmt.Sprintf("The token of an OAuth app needs the scope `%s`.", scope)
	if scope == noApps {
		note = "Not available to OAuth apps."
	}
	if listed && scope != anyScope {
		op.Description = strings.TrimSpace(op.Description + "\n\n" + note)
		op.Errors = append(op.Errors, gateway.Forbidden.Status)
	}
	return scope
}
