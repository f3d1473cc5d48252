package social

import "time"

// The lines of a bulk file: one JSON object each, of these types. Ids are those that the
// source of the data gives, any text of up to MaxSourceID bytes. Where an account or a post
// is named, its line must come first, or it is here already. A file may also have ids as
// numbers, and times as databases write them.

// BulkUser makes an account.
type BulkUser struct {
	Type         string          `json:"type" enum:"user"`
	ID           string          `json:"id" minLength:"1" maxLength:"512" doc:"The id of the account at the source."`
	Username     string          `json:"username" doc:"1 to 32 of a-z, 0-9 and _."`
	DisplayName  string          `json:"display_name,omitempty"`
	Bio          string          `json:"bio,omitempty"`
	Avatar       string          `json:"avatar,omitempty" doc:"An https URL, or the id of an image stored elsewhere."`
	Header       string          `json:"header,omitempty"`
	Fields       *[]ProfileField `json:"fields,omitempty" nullable:"false"`
	CreatedAt    *time.Time      `json:"created_at,omitempty" doc:"By default, when the line is read."`
	PasswordHash string          `json:"password_hash,omitempty" doc:"An Argon2id hash in PHC format, or a bcrypt hash, which is replaced at the next log-in. Without one nobody can log in. A later line with the id and a hash sets the password of an account that has none."`
	Email        string          `json:"email,omitempty" doc:"Counts as confirmed: a code for a new password can be sent to it. A later line with the id sets the address of an account that has never had one."`
}

// BulkFollow makes an account follow another.
type BulkFollow struct {
	Type      string     `json:"type" enum:"follow"`
	User      string     `json:"user" doc:"Who follows: the id of an account at the source, or @name for one that is here."`
	Other     string     `json:"other" doc:"Who is followed, like user."`
	CreatedAt *time.Time `json:"created_at,omitempty" doc:"Without it, insights do not count the account as active for this follow."`
}

// BulkPost makes a post.
type BulkPost struct {
	Type       string     `json:"type" enum:"post"`
	ID         string     `json:"id" minLength:"1" maxLength:"512" doc:"The id of the post at the source."`
	Author     string     `json:"author" doc:"The id of an account at the source, or @name for one that is here."`
	Text       string     `json:"text"`
	Visibility Visibility `json:"visibility,omitempty" enum:"public,unlisted,followers,direct" default:"public"`
	ReplyTo    string     `json:"reply_to,omitempty" doc:"The id of the answered post at the source, or here."`
	CreatedAt  *time.Time `json:"created_at,omitempty" doc:"By default, when the line is read."`
}

// BulkLike makes an account like a post.
type BulkLike struct {
	Type      string     `json:"type" enum:"like"`
	User      string     `json:"user" doc:"The id of an account at the source, or @name for one that is here."`
	Post      string     `json:"post" doc:"The id of a post at the source, or here."`
	CreatedAt *time.Time `json:"created_at,omitempty" doc:"Without it, insights do not count the account as active for this like."`
}

// MaxSourceID bounds the bytes of an id in a bulk file.
const MaxSourceID = 512

// BulkLine is what a reply says of one line: why it was refused or, for those who ask for
// ids, what became of it.
type BulkLine struct {
	Line   int    `json:"line" doc:"Its number in the file, from 1."`
	ID     string `json:"id,omitempty" doc:"With ids=true: the id here of the line's account or post."`
	Field  string `json:"field,omitempty" doc:"The member at fault."`
	Detail string `json:"detail,omitempty" doc:"Why the line was refused, and what would be right."`
}

// BulkDone is the last line of the reply to a bulk file.
type BulkDone struct {
	Lines     int    `json:"lines" doc:"Lines that were read, without empty ones."`
	Users     int    `json:"users" doc:"Accounts made."`
	Follows   int    `json:"follows" doc:"Follows made."`
	Posts     int    `json:"posts" doc:"Posts made."`
	Likes     int    `json:"likes" doc:"Likes made."`
	Unchanged int    `json:"unchanged" doc:"Lines whose matter was here already."`
	Refused   int    `json:"refused" doc:"Lines that were refused; each has a line of its own in the reply."`
	Copies    int    `json:"copies" doc:"The lowest number of durable copies of anything that was made; 0 if nothing was."`
	Complete  bool   `json:"complete" doc:"Whether the file was read to its end. If not, send it again: what is here stays as it is."`
	Detail    string `json:"detail,omitempty" doc:"Why it was not."`
}
