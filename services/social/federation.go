package social

import (
	"crypto/sha256"
	"encoding/binary"
	"strings"
	"time"
)

// Origin says where an account or a post of another server comes from.
type Origin struct {
	URI    string  `json:"uri" doc:"Its ActivityPub ID."`
	URL    string  `json:"url" doc:"Its web page on that server."`
	Domain string  `json:"domain" doc:"The server's host name."`
	Emoji  []Emoji `json:"emoji,omitempty" nullable:"false" doc:"The custom emoji in its texts. This community's own do not apply."`
}

// RemotePrefix begins the id of every account of another server. It encodes a time in the year 8660,
// so these ids sort after those of all members.
const RemotePrefix = "6000000000"

// RemoteID returns the id of the account with an ActivityPub ID. Every node computes the same.
func RemoteID(uri string) string {
	sum := sha256.Sum256([]byte(uri))
	return DerivedID(binary.BigEndian.Uint16(sum[:]), time.UnixMilli(6<<45), "actor", uri)
}

// IsRemote reports whether an account id belongs to another server.
func IsRemote(user string) bool { return strings.HasPrefix(user, RemotePrefix) }

// FederationMode says with which servers a community federates.
type FederationMode string

// The modes.
const (
	FederationOff       FederationMode = "off"
	FederationOpen      FederationMode = "open"       // with all that are not suspended
	FederationAllowList FederationMode = "allow-list" // with those that are allowed
)

// On reports whether the community federates at all.
func (m FederationMode) On() bool { return m == FederationOpen || m == FederationAllowList }

// Resolved is what an address or a URL leads to: an account or a post.
type Resolved struct {
	User *User `json:"user,omitempty"`
	Post *Post `json:"post,omitempty"`
}

// Server is what the community knows of another server.
type Server struct {
	Host   string       `json:"host"`
	Domain string       `json:"domain,omitempty" doc:"The domain in its accounts' addresses, if that is not the host."`
	State  ServerState  `json:"state" enum:"up,failing,down" doc:"failing: the last attempt to deliver failed. down: all have failed for two days, so there is only one an hour."`
	Rule   DomainAction `json:"rule,omitempty" doc:"The action of the rule that covers it."`
	ServerFollows
	Backlog      int       `json:"backlog" doc:"Activities that wait to be sent to it, counted up to 100,000."`
	LastSuccess  time.Time `json:"last_success,omitzero" doc:"When it last accepted an activity. This is recorded at most once a minute."`
	LastReceived time.Time `json:"last_received,omitzero" doc:"When it last sent one. This is recorded about every ten minutes."`
	LastFailure  time.Time `json:"last_failure,omitzero"`
	LastError    string    `json:"last_error,omitempty"`
	FailingSince time.Time `json:"failing_since,omitzero"`
	ClockAhead   *int      `json:"clock_ahead_seconds,omitempty" doc:"How far its clock was ahead of ours in its last reply."`
}

// ServerFollows counts the follows between members and other servers.
type ServerFollows struct {
	Followers int `json:"followers" doc:"Follows of members by accounts there."`
	Following int `json:"following" doc:"Follows of accounts there by members."`
}

// ServerState says whether a server accepts deliveries.
type ServerState string

// The states.
const (
	ServerUp      ServerState = "up"
	ServerFailing ServerState = "failing"
	ServerDown    ServerState = "down"
)

const (
	// ServerDownAfter is how long all deliveries to a server must fail before it counts as down.
	ServerDownAfter = 48 * time.Hour
	// DefaultRemoteDays is Settings.RemoteDays unless an admin changes it.
	DefaultRemoteDays = 30
	// MaxAliases is the maximum number of an account's aliases.
	MaxAliases = 10
)

// Move is the input for moving to another account.
type Move struct {
	To       string `json:"to" minLength:"1" maxLength:"2048" doc:"The new account, as an address such as @ada@example.org or a URL. It must list this one among its aliases."`
	Password string `json:"password" minLength:"1" maxLength:"256" doc:"The password of this account."`
}

// ServerQuery selects other servers. The zero value selects all, ordered by host.
type ServerQuery struct {
	Name  string // a part of the host or the domain
	State ServerState
	// Order is followers, following or backlog for one page with the largest.
	Order string
}

// Aliases is the input for the aliases of an account.
type Aliases struct {
	Aliases []string `json:"aliases" maxItems:"10" nullable:"false" doc:"Your other accounts, each as an address such as @ada@example.org or a URL. They replace all existing aliases."`
}
