package social

// Code tells errors apart for programs. A released code keeps its meaning, and says no more than the error's text.
//
// The constants in this file are the only list of codes. `go generate ./node/... ./cmd/grapevine` copies them and their
// comments to the client, the OpenAPI document and the reference, so each comment begins with "NAME means that".
type Code string

// General: An error without a more specific code has one of these. Each goes with one `type` and one status.
const (
	// CodeBadRequest means that the request is malformed (400).
	CodeBadRequest Code = "bad_request"
	// CodeUnauthenticated means that the request has no valid token or proof (401).
	CodeUnauthenticated Code = "unauthenticated"
	// CodeForbidden means that the caller is not allowed to do this (403).
	CodeForbidden Code = "forbidden"
	// CodeNotFound means that there is no such thing, or the caller may not see it (404).
	CodeNotFound Code = "not_found"
	// CodeServedApart means that the path is served only at the node's address for operators (404).
	CodeServedApart Code = "served_apart"
	// CodeMethodNotAllowed means that the path does not take this method; `Allow` lists those that it takes (405).
	CodeMethodNotAllowed Code = "method_not_allowed"
	// CodeRequestTimeout means that the body did not arrive in time (408).
	CodeRequestTimeout Code = "request_timeout"
	// CodeConflict means that the request conflicts with the current state (409).
	CodeConflict Code = "conflict"
	// CodeTooLarge means that the body or the write is too large (413).
	CodeTooLarge Code = "too_large"
	// CodeUnsupportedMediaType means that the body is not JSON (415).
	CodeUnsupportedMediaType Code = "unsupported_media_type"
	// CodeInvalid means that the input is invalid; `field` says where (422).
	CodeInvalid Code = "invalid"
	// CodeRateLimited means that there were too many requests; wait as long as `Retry-After` says (429).
	CodeRateLimited Code = "rate_limited"
	// CodeCanceled means that the client went away before the response (499).
	CodeCanceled Code = "canceled"
	// CodeInternal means that the node has failed; its log has the cause, under the request's ID (500).
	CodeInternal Code = "internal"
	// CodeOverloaded means that the node or the data is too busy; try again (503).
	CodeOverloaded Code = "overloaded"
	// CodeUnavailable means that the data or another server cannot be reached; try again, or try another node (503).
	CodeUnavailable Code = "unavailable"
	// CodeBehind means that no reachable node has the writes in `Grapevine-Session` yet (503).
	CodeBehind Code = "behind"
	// CodeDurability means that the write is stored, but with fewer copies than requested (503).
	CodeDurability Code = "durability"
	// CodeUncertain means that the write may have been stored; repeat it with the same `Idempotency-Key` (503).
	CodeUncertain Code = "uncertain"
	// CodeNodeRevoked means that the node no longer serves the community; try another (503).
	CodeNodeRevoked Code = "node_revoked"
	// CodeNoSpace means that a node is low on disk space (507).
	CodeNoSpace Code = "no_space"
)

// Requests: Many routes can return these.
const (
	// CodeUnknownPath means that no route has this path.
	CodeUnknownPath Code = "unknown_path"
	// CodeRequired means that `field` is missing, empty or blank.
	CodeRequired Code = "required"
	// CodeUnknownField means that the body has a member, `field`, that the route does not take.
	CodeUnknownField Code = "unknown_field"
	// CodeTooShort means that `field` has fewer than `params.limit` characters.
	CodeTooShort Code = "too_short"
	// CodeTooLong means that `field` has more than `params.limit` characters.
	CodeTooLong Code = "too_long"
	// CodeTooManyItems means that the list in `field` has more than `params.limit` items.
	CodeTooManyItems Code = "too_many_items"
	// CodeDataTooLarge means that `data` has more than `params.limit` bytes as compact JSON.
	CodeDataTooLarge Code = "data_too_large"
	// CodeDataTooDeep means that `data` has more than `params.limit` levels of objects and arrays.
	CodeDataTooDeep Code = "data_too_deep"
	// CodeNotInFuture means that the time in `field` has already passed.
	CodeNotInFuture Code = "not_in_future"
	// CodeInvalidCursor means that the cursor or event ID is not one of this list; start again without it.
	CodeInvalidCursor Code = "invalid_cursor"
	// CodeInvalidSessionHeader means that `Grapevine-Session` is malformed; send the request without it.
	CodeInvalidSessionHeader Code = "invalid_session_header"
	// CodeIdempotencyKeyReused means that the key was used for a sign-up with another password; use a new key.
	CodeIdempotencyKeyReused Code = "idempotency_key_reused"
	// CodeIdempotencyKeyDeleted means that what was created with this key has been deleted; a new key creates it
	// again.
	CodeIdempotencyKeyDeleted Code = "idempotency_key_deleted"
	// CodeLimitReached means that the account or the community has as many of these as it can have; remove one first.
	CodeLimitReached Code = "limit_reached"
	// CodeUpgradePending means that the feature is held back until the cluster's upgrade is finalized.
	CodeUpgradePending Code = "upgrade_pending"
	// CodeNetworkBlocked means that the community refuses this request from the caller's network.
	CodeNetworkBlocked Code = "network_blocked"
)

// Access: These concern the token, and the state of its account.
const (
	// CodeTokenInvalid means that the token or key is malformed, revoked or logged out; get a new one.
	CodeTokenInvalid Code = "token_invalid"
	// CodeTokenExpired means that the login token has expired; log in again.
	CodeTokenExpired Code = "token_expired"
	// CodeScopeMissing means that the app's token lacks the scope for this; authorize the app again.
	CodeScopeMissing Code = "scope_missing"
	// CodeAppsNotAllowed means that no scope lets an app do this; use the token of a login.
	CodeAppsNotAllowed Code = "apps_not_allowed"
	// CodeKeyLacksAccounts means that the application key was created without `accounts`; create one with it.
	CodeKeyLacksAccounts Code = "key_lacks_accounts"
	// CodeRoleRequired means that the account's role is too low for this.
	CodeRoleRequired Code = "role_required"
	// CodeMembersOnly means that the community serves this only to its members.
	CodeMembersOnly Code = "members_only"
	// CodeSignatureInvalid means that the signature in a file's URL is wrong or has expired; load the post or profile
	// again.
	CodeSignatureInvalid Code = "signature_invalid"
	// CodeAccountSuspended means that the account is suspended; a login also gets `params.reason`, and any
	// `params.until`.
	CodeAccountSuspended Code = "account_suspended"
	// CodeAccountDisabled means that the account is disabled; a login also gets `params.reason`, and any
	// `params.until`.
	CodeAccountDisabled Code = "account_disabled"
	// CodeApprovalPending means that the account awaits a moderator's approval; a login also gets any `params.email`.
	CodeApprovalPending Code = "approval_pending"
	// CodeEmailUnconfirmed means that the account must confirm its email address; a login also gets `params.email`.
	CodeEmailUnconfirmed Code = "email_unconfirmed"
	// CodeStaffSecondFactorMissing means that the account must set up a second factor before it uses its role.
	CodeStaffSecondFactorMissing Code = "staff_second_factor_missing"
)

// Logins: These come from logging in, and from changes that need the password.
const (
	// CodeWrongCredentials means that the username or the password is wrong; it does not say which.
	CodeWrongCredentials Code = "wrong_credentials"
	// CodeWrongPassword means that the password that confirms a change is wrong.
	CodeWrongPassword Code = "wrong_password"
	// CodePasswordResetRequired means that the account needs a new password, and was sent a link to set one.
	CodePasswordResetRequired Code = "password_reset_required"
	// CodeSecondFactorRequired means that the login needs a `code` too; with `params.passkey`, a passkey can provide
	// it.
	CodeSecondFactorRequired Code = "second_factor_required"
	// CodeWrongSecondFactor means that the two-factor code is wrong or already used.
	CodeWrongSecondFactor Code = "wrong_second_factor"
	// CodeRecoveryCodeRequired means that the authenticator app can no longer be checked; use a recovery code.
	CodeRecoveryCodeRequired Code = "recovery_code_required"
	// CodePasskeyRejected means that the passkey does not log in here.
	CodePasskeyRejected Code = "passkey_rejected"
	// CodeLoginExpired means that a login in several steps took too long, or was completed before; start again.
	CodeLoginExpired Code = "login_expired"
	// CodeFreshLoginRequired means that the ticket is too old to confirm a change; sign on again.
	CodeFreshLoginRequired Code = "fresh_login_required"
	// CodeSSORequired means that single sign-on is the only way to log in or sign up.
	CodeSSORequired Code = "sso_required"
	// CodeSSORefused means that the provider of single sign-on has refused the login.
	CodeSSORefused Code = "sso_refused"
	// CodeSSOUnavailable means that the provider of single sign-on cannot be reached.
	CodeSSOUnavailable Code = "sso_unavailable"
	// CodeSSOAlreadyLinked means that the person or the account already has another link to single sign-on.
	CodeSSOAlreadyLinked Code = "sso_already_linked"
	// CodeEmailCodeInvalid means that the code for a reset or a confirmation is wrong, used or expired.
	CodeEmailCodeInvalid Code = "email_code_invalid"
	// CodeEmailNotSetUp means that the community has no mail server, so a reset code must come from an admin.
	CodeEmailNotSetUp Code = "email_not_set_up"
)

// Sign-ups: These come from signing up, and from changing a username or an email address.
const (
	// CodeSignUpClosed means that the community takes no new accounts.
	CodeSignUpClosed Code = "sign_up_closed"
	// CodeSignUpRefused means that the community takes no sign-up or link from this person.
	CodeSignUpRefused Code = "sign_up_refused"
	// CodeInviteRequired means that a sign-up needs an invitation.
	CodeInviteRequired Code = "invite_required"
	// CodeInviteInvalid means that the invitation is wrong, used up or expired.
	CodeInviteInvalid Code = "invite_invalid"
	// CodeProofRequired means that a sign-up needs a proof of work.
	CodeProofRequired Code = "proof_required"
	// CodeProofInvalid means that the proof of work is wrong, used or expired; solve a new challenge.
	CodeProofInvalid Code = "proof_invalid"
	// CodeUsernameTaken means that the username is not available.
	CodeUsernameTaken Code = "username_taken"
	// CodeUsernameReserved means that the username has a special meaning, or looks official.
	CodeUsernameReserved Code = "username_reserved"
	// CodeExternalIDTaken means that the `external_id` has the same hash as another application's; send another.
	CodeExternalIDTaken Code = "external_id_taken"
	// CodeEmailInvalid means that the text is not a single email address.
	CodeEmailInvalid Code = "email_invalid"
	// CodeEmailRefused means that the community does not accept the email address.
	CodeEmailRefused Code = "email_refused"
)

// Content: These concern other accounts, posts and files.
const (
	// CodeUserNotFound means that there is no such account, or the caller may not see it.
	CodeUserNotFound Code = "user_not_found"
	// CodePostNotFound means that there is no such post, or the caller may not see it.
	CodePostNotFound Code = "post_not_found"
	// CodeBlocked means that one of the two accounts blocks the other; it does not say which.
	CodeBlocked Code = "blocked"
	// CodeAccountMoved means that the other account has moved, and takes no new followers.
	CodeAccountMoved Code = "account_moved"
	// CodeReplyNotAllowed means that the post does not take replies from the caller.
	CodeReplyNotAllowed Code = "reply_not_allowed"
	// CodeQuoteNotAllowed means that the author does not allow the caller to quote the post.
	CodeQuoteNotAllowed Code = "quote_not_allowed"
	// CodeRepostNotAllowed means that the post's visibility does not allow this repost.
	CodeRepostNotAllowed Code = "repost_not_allowed"
	// CodeContentNotAllowed means that the community does not allow these words or links, or this file.
	CodeContentNotAllowed Code = "content_not_allowed"
	// CodeReviewRequired means that the text needs a moderator's approval, which an edit or a direct post cannot wait
	// for.
	CodeReviewRequired Code = "review_required"
	// CodeNewAccountLimited means that a new account cannot yet post links, import posts, or post this often.
	CodeNewAccountLimited Code = "new_account_limited"
	// CodePollEnded means that the poll has ended.
	CodePollEnded Code = "poll_ended"
	// CodeAlreadyVoted means that the account has already voted in the poll.
	CodeAlreadyVoted Code = "already_voted"
	// CodePollHasVotes means that the post cannot be edited without its poll, which has votes.
	CodePollHasVotes Code = "poll_has_votes"
	// CodeDuplicatePollOption means that two options of the poll are the same.
	CodeDuplicatePollOption Code = "duplicate_poll_option"
	// CodeTooManyAttachments means that a post has up to `params.limit` images, or one video or audio file.
	CodeTooManyAttachments Code = "too_many_attachments"
	// CodeUploadUnusable means that the upload is unknown, expired or already in use; upload the file again.
	CodeUploadUnusable Code = "upload_unusable"
	// CodeFileTooLarge means that the file has more than `params.limit` bytes.
	CodeFileTooLarge Code = "file_too_large"
	// CodeFileUnreadable means that the file is empty or damaged, or its format is not supported here.
	CodeFileUnreadable Code = "file_unreadable"
	// CodeImportTypeRequired means that the file does not say what it lists; send `type`.
	CodeImportTypeRequired Code = "import_type_required"
)

// Tools: These concern jobs and moderation.
const (
	// CodeLeaseExpired means that the job is back in its queue, and another worker may have it.
	CodeLeaseExpired Code = "lease_expired"
	// CodeQueueFull means that too many jobs are waiting in the queue.
	CodeQueueFull Code = "queue_full"
	// CodePreviewOutdated means that something has changed since the preview or plan; get a new one.
	CodePreviewOutdated Code = "preview_outdated"
)
