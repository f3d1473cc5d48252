package social

import "time"

// ArchivedPost is a post in an archive of an account. Text is the current one.
type ArchivedPost struct {
	Post
	OriginalText string `json:"original_text,omitempty"` // of a post that was edited
}

// ArchivedEdit is a later text of a post in an archive, which may be the current one.
type ArchivedEdit struct {
	Post string    `json:"post"`
	At   time.Time `json:"at"`
	Text string    `json:"text"`
	// Replaced describes the version before this one. It is nil if that is not known.
	Replaced *ArchivedDetails `json:"replaced,omitempty"`
}

// ArchivedDetails are the parts of a version of a post other than its text.
type ArchivedDetails struct {
	ContentWarning string   `json:"content_warning,omitempty"`
	Sensitive      bool     `json:"sensitive,omitempty"`
	Poll           *NewPoll `json:"poll,omitempty"`
	Media          []int    `json:"media,omitempty"` // positions among the post's media, from 0
	Data           Data     `json:"data,omitempty"`
}

// ArchivedVote is an account's vote in the poll of a post.
type ArchivedVote struct {
	Post    string `json:"post"`
	Choices []int  `json:"choices"`
}

// PostImport is the result of importing one post.
type PostImport struct {
	Skipped string // why the post was skipped; "" if it was imported
	Lost    []Skip // what the copy lacks, with Type, Reason and Detail
}

// MarkKind is a kind of action on a post, used as the type of a line in an archive.
type MarkKind string

// The marks.
const (
	MarkLike     MarkKind = "like"
	MarkBookmark MarkKind = "bookmark"
	MarkPin      MarkKind = "pin"
	MarkThread   MarkKind = "muted-thread"
)

// Imported is the result of an import.
type Imported struct {
	Profile      bool   `json:"profile" doc:"Whether the profile was imported."`
	Posts        int    `json:"posts" doc:"Posts created."`
	Edits        int    `json:"edits" doc:"Versions of edited posts that were imported."`
	Following    int    `json:"following" doc:"Accounts now followed, including those that already were."`
	Likes        int    `json:"likes" doc:"Posts now liked, including those that already were."`
	Bookmarks    int    `json:"bookmarks" doc:"Posts now bookmarked, including those that already were."`
	Pins         int    `json:"pins" doc:"Posts now pinned, including those that already were."`
	Votes        int    `json:"votes" doc:"Polls now voted in, including those that already were."`
	Friends      int    `json:"friends" doc:"Accounts now friends or asked to be, including those that already were."`
	Blocks       int    `json:"blocks" doc:"Accounts now blocked, including those that already were."`
	Mutes        int    `json:"mutes" doc:"Accounts now muted, including those that already were."`
	Featured     int    `json:"featured_accounts,omitempty" doc:"Accounts now featured, including those that already were."`
	Notes        int    `json:"notes,omitempty" doc:"Private notes about accounts that were set."`
	Dismissed    int    `json:"dismissed_suggestions,omitempty" doc:"Accounts that are no longer suggested, including those that already were not."`
	Threads      int    `json:"muted_threads,omitempty" doc:"Threads now muted, including those that already were."`
	Filters      int    `json:"filters,omitempty" doc:"Filters now present, including those that already were."`
	Lists        int    `json:"lists" doc:"Lists created."`
	Members      int    `json:"list_members" doc:"Accounts now on lists, including those that already were."`
	Tags         int    `json:"followed_tags" doc:"Hashtags now followed, including those that already were."`
	FeaturedTags int    `json:"featured_tags,omitempty" doc:"Hashtags now featured, including those that already were."`
	Domains      int    `json:"blocked_domains,omitempty" doc:"Domains now blocked, including those that already were."`
	Requests     int    `json:"follow_requests,omitempty" doc:"Pending follow requests that were sent again, including those that already were."`
	Scheduled    int    `json:"scheduled_posts,omitempty" doc:"Posts scheduled."`
	Files        int    `json:"files" doc:"Media files uploaded."`
	Skipped      []Skip `json:"skipped" nullable:"false" doc:"What was skipped, and why."`
	Complete     bool   `json:"complete" doc:"Whether the archive has all its lines. Then everything that the account had was imported, or is named in skipped or omitted."`

	Omitted []string `json:"omitted,omitempty" nullable:"false" doc:"The kinds of data that the exported account had and that an export does not bring, such as webhooks."`

	SkippedColumns []string    `json:"skipped_columns,omitempty" doc:"The columns of a CSV file that are unknown and were not imported, by name or else by number."`
	Failed         []FailedRow `json:"failed,omitempty" nullable:"false" doc:"The first rows of a CSV file that were skipped."`
	FailedRows     int         `json:"failed_rows,omitempty" doc:"The number of all such rows."`

	Titles []string `json:"titles,omitempty" doc:"Lines that were taken for titles: ten, then how many more."`
}

// Skip counts the lines of an archive that were skipped for one reason.
type Skip struct {
	Type   string `json:"type" doc:"The type of the skipped lines; or reply, quote, recipients, media or poll-votes for posts that were imported without that part."`
	Reason string `json:"reason" enum:"exists,deleted,future,invalid,malformed,no-such-list,no-such-post,no-such-user,not-importable,removed,repeated,unknown,yourself" doc:"An account of another community is no-such-user unless both federate, even if a member here has the same username. So is one whose server did not answer: repeat the import later to add it."`
	Count  int    `json:"count"`
	Line   int    `json:"line" doc:"The first of these lines, counted from 1."`
	Detail string `json:"detail,omitempty" doc:"The error for the first of them, or the accounts that were not found."`
}

// The reasons of a Skip.
const (
	SkipExists        = "exists"         // the account has it already
	SkipDeleted       = "deleted"        // is being deleted at the moment
	SkipFuture        = "future"         // has a time in the future
	SkipInvalid       = "invalid"        // breaks a rule
	SkipMalformed     = "malformed"      // not JSON of its type
	SkipNoSuchList    = "no-such-list"   // neither here nor made by an import
	SkipNoSuchPost    = "no-such-post"   // does not exist, or the account may not see it
	SkipNoSuchUser    = "no-such-user"   // is not known here, and its server has no such account or did not answer
	SkipNotImportable = "not-importable" // controlled by others, such as followers
	SkipRemoved       = "removed"        // by a moderator
	SkipRepeated      = "repeated"       // the archive has it twice
	SkipUnknown       = "unknown"        // of a type that this release does not know
	SkipYourself      = "yourself"       // nobody follows themselves
)
