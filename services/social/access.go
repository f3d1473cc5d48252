package social

import (
	"maps"
	"slices"
	"time"
)

// AccessKind is a kind of thing that grants access.
type AccessKind string

// The kinds of access.
const (
	AccessLogIn          AccessKind = "login"
	AccessApp            AccessKind = "app"
	AccessPush           AccessKind = "push_subscription"
	AccessWebhook        AccessKind = "webhook"
	AccessS3Key          AccessKind = "access_key"
	AccessWorkerToken    AccessKind = "worker_token"
	AccessScheduledPost  AccessKind = "scheduled_post" // also an import that has not begun
	AccessAutoDelete     AccessKind = "auto_delete"
	AccessInvitation     AccessKind = "invitation"
	AccessResetCode      AccessKind = "reset_code" // from staff
	AccessApplicationKey AccessKind = "application_key"
	AccessEmail          AccessKind = "email"
	AccessPasskey        AccessKind = "passkey"
	AccessSingleSignOn   AccessKind = "single_sign_on"
)

// AccessEvent is something that happens to the issuer of some access: to the login that created it, to that
// login's account or application key, or to the operator token.
type AccessEvent string

// The events.
const (
	EventLogOut           AccessEvent = "logout"        // the login has ended itself, or has expired
	EventLogInRevoked     AccessEvent = "login_revoked" // by another login
	EventLogOutEverywhere AccessEvent = "logout_everywhere"
	EventPasswordChange   AccessEvent = "password_change"
	EventReset            AccessEvent = "reset"
	EventSuspension       AccessEvent = "suspension" // even if it was lifted since
	EventDemotion         AccessEvent = "demotion"
	EventDeletion         AccessEvent = "deletion"
	EventKeyReplaced      AccessEvent = "key_replaced" // revoked with KeyRevocation.KeepCreated
	EventKeyRevoked       AccessEvent = "key_revoked"
	EventRotation         AccessEvent = "rotation" // of the cluster secret, and so of the operator token
)

// distrust returns the events that mean that an issuer is no longer trusted, and further ones.
func distrust(further ...AccessEvent) []AccessEvent {
	return append(further, EventLogInRevoked, EventLogOutEverywhere, EventPasswordChange, EventReset, EventDeletion,
		EventKeyRevoked, EventRotation)
}

// endings says which events end each kind of access. What only the password can add, only a reset ends.
var endings = map[AccessKind][]AccessEvent{
	AccessLogIn:          distrust(EventSuspension, EventKeyReplaced, EventLogOut),
	AccessPush:           distrust(EventSuspension, EventKeyReplaced, EventLogOut),
	AccessApp:            distrust(EventSuspension, EventKeyReplaced),
	AccessWebhook:        distrust(),
	AccessS3Key:          distrust(),
	AccessWorkerToken:    distrust(),
	AccessScheduledPost:  distrust(),
	AccessAutoDelete:     distrust(),
	AccessInvitation:     distrust(EventSuspension, EventDemotion),
	AccessResetCode:      distrust(EventSuspension, EventDemotion),
	AccessApplicationKey: {EventKeyReplaced, EventKeyRevoked, EventRotation},
	AccessEmail:          {EventReset, EventDeletion},
	AccessPasskey:        {EventReset, EventDeletion},
	AccessSingleSignOn:   {EventReset, EventDeletion},
}

// AccessKinds returns all kinds, sorted.
func AccessKinds() []AccessKind { return slices.Sorted(maps.Keys(endings)) }

// EndsWith reports whether an event that happens to its issuer ends access of this kind.
func (k AccessKind) EndsWith(e AccessEvent) bool { return slices.Contains(endings[k], e) }

// Reason says why access has ended with the event.
func (e AccessEvent) Reason() string {
	return map[AccessEvent]string{
		EventLogOut:           "the login that created it has ended",
		EventLogInRevoked:     "the login that created it was revoked",
		EventLogOutEverywhere: "the account was logged out everywhere",
		EventPasswordChange:   "the password was changed",
		EventReset:            "the password was reset, or the account was restored from a backup",
		EventSuspension:       "the account that created it was suspended",
		EventDemotion:         "the account that created it has lost its role",
		EventDeletion:         "the account that created it was deleted",
		EventKeyReplaced:      "the application key was replaced",
		EventKeyRevoked:       "the application key was revoked",
		EventRotation:         "the cluster secret was rotated",
	}[e]
}

// Access is something that can read or act for an account, or for the operator, without a login.
type Access struct {
	ID        string     `json:"id" doc:"Identifies it in this list."`
	Kind      AccessKind `json:"kind" enum:"email,webhook,access_key,worker_token,scheduled_post,passkey,single_sign_on,auto_delete,invitation,application_key" doc:"email is the address that can get reset codes. A disabled passkey is still a second factor."`
	Target    string     `json:"target,omitempty" doc:"The ID by which the routes of its kind know it."`
	Queue     string     `json:"queue,omitempty" doc:"Of a worker token."`
	Name      string     `json:"name" doc:"The address, the URL, the description, the start of the post, or an age in days."`
	CreatedAt time.Time  `json:"created_at"`
	Enabled   bool       `json:"enabled"`

	LogIn   string      `json:"login,omitempty" doc:"The ID of the login that created, changed or enabled it last."`
	EndedBy AccessEvent `json:"ended_by,omitempty" doc:"The event that has disabled it, such as password_change."`
}

// MaxKept is the maximum number of entries that can be kept through an event.
const MaxKept = 200

// EndingAll selects the access that a password change, a logout everywhere or a rotation would end.
const EndingAll = "all"
