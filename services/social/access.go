package social

import "time"

// AccessKind is a kind of Access.
type AccessKind string

// The kinds of access.
const (
	AccessEmail         AccessKind = "email"
	AccessWebhook       AccessKind = "webhook"
	AccessS3Key         AccessKind = "access_key"
	AccessWorkerToken   AccessKind = "worker_token"
	AccessScheduledPost AccessKind = "scheduled_post"
	AccessPasskey       AccessKind = "passkey"
	AccessSingleSignOn  AccessKind = "single_sign_on"
	AccessAutoDelete    AccessKind = "auto_delete"
)

// Access is something that can read or act for an account without a login. A password reset disables it.
type Access struct {
	ID        string     `json:"id" doc:"Identifies it in this list."`
	Kind      AccessKind `json:"kind" enum:"email,webhook,access_key,worker_token,scheduled_post,passkey,single_sign_on,auto_delete" doc:"email is the address that can get reset codes. A disabled passkey is still a second factor."`
	Target    string     `json:"target,omitempty" doc:"The ID by which the routes of its kind know it."`
	Queue     string     `json:"queue,omitempty" doc:"Of a worker token."`
	Name      string     `json:"name" doc:"The address, the URL, the description, the start of the post, or an age in days."`
	CreatedAt time.Time  `json:"created_at"`
	Enabled   bool       `json:"enabled"`
}

// DisabledByRecovery says why an Access is disabled, if not by its owner.
const DisabledByRecovery = "the password was reset, or the account was restored from a backup"
