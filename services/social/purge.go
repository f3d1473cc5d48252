package social

import "cmp"

// PurgePlan says what a purge would destroy.
type PurgePlan struct {
	Media []string `json:"media" nullable:"false" doc:"The paths of the files that moderators can still download."`
	Files int      `json:"files" doc:"The number of files, including copies and those that are deleted already."`

	OtherFiles int       `json:"other_files" doc:"How many of them belong to other accounts, or to the community."`
	Others     []FileUse `json:"others" nullable:"false" doc:"The first 100 of those."`

	Confirm string `json:"confirm" doc:"Send it with the purge, which then destroys nothing beyond this plan."`
}

// FileUse says where a file is used. It does not name private files.
type FileUse struct {
	Kind     UseKind `json:"kind" enum:"post,profile,object,community,evidence,other"`
	User     string  `json:"user,omitempty" doc:"The ID of its owner, if that is a known account."`
	Username string  `json:"username,omitempty"`
	Post     string  `json:"post,omitempty"`
}

// UseKind is what a file is used for.
type UseKind string

// The kinds.
const (
	UsePost      UseKind = "post"
	UseProfile   UseKind = "profile"
	UseObject    UseKind = "object"
	UseCommunity UseKind = "community" // its pictures and emoji
	UseEvidence  UseKind = "evidence"
	UseOther     UseKind = "other" // such as an upload that is not posted yet
)

// OwnerName words whose file it is.
func (u FileUse) OwnerName() string {
	switch {
	case u.Kind == UseCommunity:
		return "the community"
	case u.Username != "":
		return "@" + u.Username
	}
	return cmp.Or(u.User, "an unknown account")
}
