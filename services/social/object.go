package social

import (
	"strings"
	"time"
)

// AccessKey lets programs act for an account at the object store.
type AccessKey struct {
	AccessKey   string    `json:"access_key" doc:"The access key ID."`
	SecretKey   string    `json:"secret_key,omitempty" doc:"Signs requests. Shown only when the key is created."`
	Description string    `json:"description,omitempty"`
	CreatedAt   time.Time `json:"created_at"`
	Disabled    bool      `json:"disabled,omitempty" doc:"It has ended with its issuer. See GET /v1/access."`
}

// Limits on the object store.
const (
	MaxAccessKeys     = 20   // of an account
	MaxBuckets        = 100  // of an account
	MaxBucketName     = 63   // characters
	MaxObjectKey      = 1024 // bytes
	MaxKeyDescription = 100  // characters
)

// Bucket holds objects of an account. Its name is unique, like a username.
type Bucket struct {
	Name      string // as it was created
	Owner     string // the id of the account
	CreatedAt time.Time
	Policy    []byte // permissions of others; nil if there is none
	CORS      []byte
	Tags      map[string]string
	Public    bool // anyone may list it: the ACL public-read
	NoACLs    bool // neither it nor its objects can be given that ACL
}

// Substitute returns the name under which a bucket is found if both sides of a network split
// assigned its name, and another account's claim was earlier.
func (b Bucket) Substitute() string { return b.Name + "-" + suffix(b.Owner) }

// OriginalBucketName returns the name for which a name may be the Substitute of an account's bucket.
func OriginalBucketName(name string) (original string, is func(owner string) bool) {
	i := strings.LastIndexByte(name, '-')
	if i < 0 {
		return "", nil
	}
	return name[:i], func(owner string) bool { return suffix(owner) == name[i+1:] }
}

// suffix returns the random end of an id.
func suffix(id string) string { return strings.ToLower(id[max(0, len(id)-8):]) }

// Object describes the content stored under a key in a bucket.
type Object struct {
	Key      string
	File     string // the id of its content
	Size     int64
	ETag     string // without quotes
	Modified time.Time
	Headers  map[string]string // returned to readers, such as Content-Type
	Metadata map[string]string
	Tags     map[string]string
	Checksum Checksum
	Parts    []int64  // the sizes of its parts, if it was a multipart upload
	PartSums []string // their checksums, if the object's is computed from them and there are few
	Public   bool     // anyone may read it: the ACL public-read
}

// Checksum is a checksum of content, computed by both the client and this node.
type Checksum struct {
	_         struct{} `cbor:",toarray"`
	Algorithm string   // such as CRC32
	Type      string   // of the whole content, or of the checksums of its parts
	Value     string
}

// Upload is a multipart upload of an object.
type Upload struct {
	ID     string
	Object Object // without content
}

// Part is a part of an Upload.
type Part struct {
	Number   int
	File     string
	Size     int64
	ETag     string
	Modified time.Time
	Checksum Checksum
}
