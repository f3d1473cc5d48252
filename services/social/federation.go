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
	FederationOpen      FederationMode = "open"       // with all that are not blocked
	FederationAllowList FederationMode = "allow-list" // with those that are allowed
)

// On reports whether the community federates at all.
func (m FederationMode) On() bool { return m == FederationOpen || m == FederationAllowList }

// DomainRule blocks or allows a domain and its subdomains. The most specific rule applies.
type DomainRule struct {
	Domain    string       `json:"domain" doc:"In lower case and ASCII. It has a port only if the rule is for that port."`
	Action    DomainAction `json:"action" enum:"block,allow"`
	Comment   string       `json:"comment,omitempty"`
	CreatedAt time.Time    `json:"created_at"`
}

// NewDomainRule is the input for a DomainRule.
type NewDomainRule struct {
	Action  DomainAction `json:"action" enum:"block,allow" doc:"block: nothing is accepted from the domain, sent to it or fetched from it. allow: it is on the allow list, or exempt from the block of a parent domain."`
	Comment string       `json:"comment,omitempty" maxLength:"500" doc:"For other moderators."`
}

// DomainAction is what a DomainRule does.
type DomainAction string

// The actions.
const (
	DomainBlock DomainAction = "block"
	DomainAllow DomainAction = "allow"
)

// MaxDomainRules is the maximum number of a community's rules for domains.
const MaxDomainRules = 10_000

// The entries of the audit log for domains. Their reason is the domain.
const (
	ActBlockDomain      Act = "block_domain"
	ActAllowDomain      Act = "allow_domain"
	ActRemoveDomainRule Act = "remove_domain_rule"
)

// Resolved is what an address or a URL leads to: an account or a post.
type Resolved struct {
	User *User `json:"user,omitempty"`
	Post *Post `json:"post,omitempty"`
}
