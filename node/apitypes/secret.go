package apitypes

import "time"

// Secret is the reply of GET /v1/cluster/secret. A secret is named by an ID, which does not reveal it.
type Secret struct {
	ID        string     `json:"id" doc:"The secret that this node uses."`
	Since     *time.Time `json:"since,omitempty" doc:"When the rotation to it began."`
	Earlier   []string   `json:"earlier" nullable:"false" doc:"The secrets that the cluster had before, oldest first."`
	Rotation  *Rotation  `json:"rotation,omitempty" doc:"Present while the secret is being changed."`
	Revoked   []string   `json:"revoked" nullable:"false" doc:"The IDs of the nodes that are barred from the cluster."`
	ExposedTo []string   `json:"exposed_to,omitempty" nullable:"false" doc:"Those of them that got the secret of the latest rotation before they were revoked."`
}

// Rotation is a change of the cluster secret.
type Rotation struct {
	To       string   `json:"to" doc:"The new secret."`
	Phase    string   `json:"phase" enum:"announced,switched,done" doc:"Nodes use the old secret and accept both; then use the new one; then accept only that."`
	Replaces []string `json:"replaces" nullable:"false" doc:"The kinds of keys and tokens that are not kept."`
	Nodes    []string `json:"nodes" nullable:"false" doc:"The IDs of the nodes that get the new secret."`
	Waiting  []string `json:"waiting" nullable:"false" doc:"The IDs of the nodes that have yet to reach the phase."`
}

// NewSecret is the body of POST /v1/cluster/secret/rotate.
type NewSecret struct {
	Secret  string   `json:"secret" pattern:"^[0-9a-fA-F]{64}$" patternDescription:"64 hex digits" doc:"The new secret: 32 random bytes in hex. Save it before you send it."`
	Replace []string `json:"replace,omitempty" maxItems:"5" enum:"logins,api-keys,federation-keys,push-key,certificate" doc:"The kinds of keys and tokens to replace too. The others are kept."`
	Keep    []string `json:"keep,omitempty" doc:"The IDs from GET /v1/access?ending=all that are to go on working."`
}

// Unreadable counts the restored rows that were encrypted with a secret that the cluster does not have.
type Unreadable struct {
	SecondFactors     int `json:"second_factors" doc:"These accounts need a recovery code to log in, or a reset by an admin."`
	FederationKeys    int `json:"federation_keys" doc:"These accounts get other keys than other servers know."`
	PushSubscriptions int `json:"push_subscriptions" doc:"These devices get no messages until they subscribe again."`
}

// Add adds the counts of another.
func (u *Unreadable) Add(o Unreadable) {
	u.SecondFactors += o.SecondFactors
	u.FederationKeys += o.FederationKeys
	u.PushSubscriptions += o.PushSubscriptions
}
