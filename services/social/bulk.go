package social

import "time"

// A bulk file has one JSON object per line, of these types. Ids are those of the data's source: any
// text of up to MaxSourceID bytes. An account or post that is referenced must either be on an
// earlier line or already exist. A file may also have ids as numbers, and times in database
// formats.

// BulkUser creates an account.
type BulkUser struct {
	Type         string          `json:"type" enum:"user"`
	ID           string          `json:"id" minLength:"1" maxLength:"512" doc:"The account's ID in the source system."`
	Username     string          `json:"username" doc:"1 to 32 characters from a-z, 0-9 and _."`
	DisplayName  string          `json:"display_name,omitempty"`
	Bio          string          `json:"bio,omitempty"`
	Avatar       string          `json:"avatar,omitempty" doc:"An https URL, or the ID of an image stored elsewhere."`
	Header       string          `json:"header,omitempty"`
	Fields       *[]ProfileField `json:"fields,omitempty" nullable:"false"`
	CreatedAt    *time.Time      `json:"created_at,omitempty" doc:"Defaults to the time of the import."`
	PasswordHash string          `json:"password_hash,omitempty" doc:"An Argon2id hash in PHC format, or a bcrypt hash, which is replaced at the next login. Without one, the account cannot log in. A later line with the same ID can set the hash of an account that has none."`
	Email        string          `json:"email,omitempty" doc:"Treated as confirmed, so it can receive password reset codes. A later line with the same ID can set the address of an account that has never had one."`

	Data Data `json:"data,omitempty"`
}

// BulkFollow makes an account follow another.
type BulkFollow struct {
	Type      string     `json:"type" enum:"follow"`
	User      string     `json:"user" doc:"The follower: an ID in the source system, or @name for an existing account."`
	Other     string     `json:"other" doc:"The followed account, in the same form as user, or @name@host for a stored account of another server, which gets a follow request."`
	CreatedAt *time.Time `json:"created_at,omitempty" doc:"Without it, insights do not count the account as active for this follow."`
}

// BulkPost creates a post.
type BulkPost struct {
	Type       string     `json:"type" enum:"post"`
	ID         string     `json:"id" minLength:"1" maxLength:"512" doc:"The post's ID in the source system."`
	Author     string     `json:"author" doc:"An account ID in the source system, or @name for an existing account."`
	Text       string     `json:"text"`
	Visibility Visibility `json:"visibility,omitempty" enum:"public,unlisted,followers,direct" doc:"Defaults to the narrowest of the author's default, the parent's visibility and, for a locked author, followers."`
	ReplyTo    string     `json:"reply_to,omitempty" doc:"The ID of the parent post, in the source system or here."`
	CreatedAt  *time.Time `json:"created_at,omitempty" doc:"Defaults to the time of the import."`
	LocalOnly  bool       `json:"local_only,omitempty" doc:"Keeps the post from other servers and from visitors. A reply to such a post is always local-only."`

	Data Data `json:"data,omitempty"`
}

// BulkLike makes an account like a post.
type BulkLike struct {
	Type      string     `json:"type" enum:"like"`
	User      string     `json:"user" doc:"An account ID in the source system, or @name for an existing account."`
	Post      string     `json:"post" doc:"The ID of a post, in the source system or here."`
	CreatedAt *time.Time `json:"created_at,omitempty" doc:"Without it, insights do not count the account as active for this like."`
}

// MaxSourceID is the maximum length of an id in a bulk file, in bytes.
const MaxSourceID = 512

// BulkLine is the result for one line: why it was rejected or, if ids were requested, the resulting
// id.
type BulkLine struct {
	Line   int    `json:"line" doc:"The line number, starting at 1."`
	ID     string `json:"id,omitempty" doc:"With ids=true: the new ID of the line's account or post."`
	Field  string `json:"field,omitempty" doc:"The invalid field."`
	Detail string `json:"detail,omitempty" doc:"Why the line was rejected, and how to fix it."`
	Code   Code   `json:"code,omitempty" doc:"Why the line was rejected, for programs."`
}

// BulkDone is the last line of the response to a bulk file.
type BulkDone struct {
	Lines     int    `json:"lines" doc:"Lines read, excluding empty ones."`
	Users     int    `json:"users" doc:"Accounts created."`
	Follows   int    `json:"follows" doc:"Follows created."`
	Posts     int    `json:"posts" doc:"Posts created."`
	Likes     int    `json:"likes" doc:"Likes created."`
	Unchanged int    `json:"unchanged" doc:"Lines whose data already existed."`
	Refused   int    `json:"refused" doc:"Lines rejected. Each has its own line in the response."`
	Copies    int    `json:"copies" doc:"The lowest number of durable copies of anything created; 0 if nothing was."`
	Complete  bool   `json:"complete" doc:"Whether the whole file was read. If not, send it again; existing data is unchanged."`
	Detail    string `json:"detail,omitempty" doc:"Why the file was not read completely."`
}
