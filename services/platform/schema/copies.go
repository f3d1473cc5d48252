package schema

import "slices"

// This file has the part of a declaration that says what happens to a row when data is copied.

// Export says whether the archive of an account has the rows, and whether importing it brings them back.
type Export struct {
	Exported, Imported bool
	WhyNot             string
}

var imported = Export{Exported: true, Imported: true}

func notImported(why string) Export { return Export{Exported: true, WhyNot: why} }
func notExported(why string) Export { return Export{WhyNot: why} }

// IsReported reports whether an export names the rows as omitted, if the account has any. It never reveals what
// moderators keep, or what other accounts have done or sent.
func (e Export) IsReported() bool {
	return !e.Exported && isLoss(e.WhyNot) && !slices.Contains([]string{ofModerators, ofOthers, readMarker}, e.WhyNot)
}

// Restore says how the rows come back when one account is restored from a backup. Fan-out derives most
// rows that are not a source again.
type Restore struct {
	Phase Phase // zero if they are not restored
	// OnlyDeleted rows come back only with a deleted account. In one that exists, their absence means that
	// they were used up, or that another account was shut out.
	OnlyDeleted bool
	// Received rows are derived from posts that are not restored, and so would not be derived again.
	Received bool
	WhyNot   string
}

func notRestored(why string) Restore { return Restore{WhyNot: why} }

// IsRestored reports whether the rows come back with a deleted account.
func (r Restore) IsRestored() bool { return r.Phase != 0 || r.WhyNot == firstStep }

// IsReported reports whether a restore says that it has left the rows out, if the backup has any under the account.
func (r Restore) IsReported() bool { return isLoss(r.WhyNot) }

// isLoss reports whether an account lacks anything without the rows that a copy leaves out for a reason.
func isLoss(why string) bool {
	return !slices.Contains([]string{"", ofCommunity, ofOtherServers, temporary, redundant, firstStep, inParent}, why)
}

// Phase orders a restore. A row comes after those that it refers to, and after those that fan-out
// must find when it derives the row's consequences.
type Phase uint8

// The phases, in order.
const (
	PhaseSettings Phase = iota + 1 // blocks come before anything that they hide
	PhasePosts                     // these have no consequences without their index rows
	PhaseUses                      // of posts and files; also notifications, so that their causes do not notify again
	PhaseFiles
	PhaseThumbnails
	PhaseThumbnailFiles
	PhasePieces
	PhaseIndexes // from here on, the posts are listed
	PhaseActions
	PhaseOptions // of follows
)

// Feed says how the change feed reports the rows.
type Feed struct {
	Type   string // of the objects; empty if it does not
	Public bool   // a visitor may see them
	WhyNot string
}

func notFed(why string) Feed { return Feed{WhyNot: why} }

// Access says what a row means for who may see or do something. A restore brings back an account's grants only
// if they were still in force at its deletion, and its restrictions as they were then: see LastState and Ties.
type Access uint8

// The effects of a row on access.
const (
	Neutral Access = iota + 1
	Grants
	Restricts
	ByField // some of its fields decide
)

// The usual reasons to leave rows out of a copy.
const (
	ofCommunity    = "they belong to the community, not to an account"
	ofModerators   = "they belong to the moderators"
	ofOthers       = "they are the actions of other accounts"
	ofOtherServers = "they describe the state of other servers"
	ofPrograms     = "they belong to the account's programs, which read them through their own API"
	temporary      = "they are temporary"
	secret         = "they are credentials"
	revocable      = "they may have been revoked since"
	maybeResolved  = "they may have been resolved since"
	notifiesAgain  = "repeating them would notify the authors"
	sendsAgain     = "subscribers would receive them again"
	deletesAgain   = "it would delete the posts that come back"
	redundant      = "they follow from other rows"
	readMarker     = "they only mark what was read on this server"
	firstStep      = "the restore writes them itself, after its checks"
	personal       = "they are private to their account"
	inParent       = "the post or account shows their result"
	noType         = "the feed has no type for them"
)
