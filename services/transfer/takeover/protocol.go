package takeover

import (
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Request is one step of a takeover, in CBOR. It has one of the members after Run. Rows are in their stored form,
// so the command must be of the nodes' release.
type Request struct {
	Release string
	Run     int // from the reply to Begin

	Begin    *Begin           `cbor:",omitempty"`
	Restrict *Restrictions    `cbor:",omitempty"`
	Provider *schema.Provider `cbor:",omitempty"` // of single sign-on
	Read     []store.Key      `cbor:",omitempty"`
	Scan     *store.Range     `cbor:",omitempty"`
	Write    []Record         `cbor:",omitempty"`
	File     *File            `cbor:",omitempty"` // its content follows the request
	Finish   *Finish          `cbor:",omitempty"`
}

// Reply is the result of a step.
type Reply struct {
	Takeover   schema.Takeover
	RemoteDays int        // the community's setting, in the reply to Begin
	Rows       []crdt.Row // of Read in the order of its keys, or of Scan
}

// Begin starts a run. Until Finish, nobody can sign up, and nothing is exchanged with other servers.
type Begin struct {
	DryRun bool // only check that it could

	Domain       string // of the other server's URIs
	HandleDomain string
	Source       string
	InstanceName string
	PushKey      []byte // the private VAPID key, if there is one
}

// Finish ends a run, and applies settings if it is the first to do so.
type Finish struct {
	Settings social.SettingsPatch
}

// Record is what one thing of the other server becomes. Its rows of one slot are written together, and unconditionally.
// The other members are what only a node can encrypt.
type Record struct {
	Rows []store.Mutation

	Factor *Factor `cbor:",omitempty"`
	Key    *Key    `cbor:",omitempty"`
	Token  *Token  `cbor:",omitempty"`
}

// Factor is the second factor of an account whose credential is among the rows. Without a secret, the account is closed.
type Factor struct{ User, Secret string }

// Key is the private key of an account or of social.Operators, in PKCS #1.
type Key struct {
	User string
	DER  []byte
}

// Token is an access token of the other server. User is empty if it is the app's own.
type Token struct {
	Text, ID, User string
	App            social.AuthorizedApp
	Expires        time.Time
	Push           *social.PushSubscription
}

// File is an image, video or audio file. Its content is the original, and then a preview of Medium.PreviewSize bytes.
type File struct {
	Medium schema.Medium
	Fields []store.FieldValue // that say what uses it
}
