package apitypes

import "time"

// ClusterSettings are the settings that are stored in the cluster.
type ClusterSettings struct {
	Values     map[string]string `json:"values" doc:"By the names of the flags. Credentials are shown as asterisks."`
	NotReached []string          `json:"not_reached,omitempty" nullable:"false" doc:"After a change: the nodes that do not have it yet. They get it when they are back."`
}

// ClusterSettingsPatch changes the settings that it names.
type ClusterSettingsPatch struct {
	Values map[string]string `json:"values" doc:"By the names of the flags; an empty value removes a setting. smtp-password goes with smtp, and backup-keys (ID:SECRET) with backup-to; each is removed when that changes."`
}

// TestEmail asks a node to send an email.
type TestEmail struct {
	To string `json:"to" minLength:"1" maxLength:"254"`
}

// NewJoinToken asks for a join token.
type NewJoinToken struct {
	TTLSeconds int `json:"ttl_s,omitempty" minimum:"1" maximum:"604800" doc:"How long it is valid: an hour by default, and at most a week."`
}

// JoinToken admits one machine to the cluster.
type JoinToken struct {
	Token     string    `json:"token" doc:"For grapevine node --join-token."`
	ExpiresAt time.Time `json:"expires_at"`
	Addresses []string  `json:"addresses" nullable:"false" doc:"The gossip addresses in the token. The new machine must reach one of them."`
}
