package schema

// The stored home timelines of earlier releases: see IsStoredHome.
var (
	FamilyHome = family(Kind{Number: 8, Name: "home timeline", Key: Parts{userID("user"), postID("post")},
		Origin: from(FamilyAuthorPost, FamilyFollower), Lifetime: withPost, Handler: nobody})
	FamilyHighFollower = family(Kind{Number: 45, Name: "high-follower author", Key: Parts{userID("user")},
		Origin: from(FamilyFollower), Lifetime: withAccount, Handler: nobody})
	FamilyMerged = family(Kind{Number: 44, Name: "authors merged at reading", Key: Parts{userID("user"), userID("author")},
		Origin: from(FamilyHighFollower, FamilyFollower), Lifetime: withAccount, Handler: nobody})
	FamilyHomeState = family(Kind{Number: 140, Name: "state of the home timeline", Key: Parts{userID("user"), label("state")},
		Origin: from(FamilyHome), Lifetime: withAccount, Handler: leader, Private: true})
	FamilyPaused = family(Kind{Number: 141, Name: "paused follows", Key: Parts{userID("user"), userID("author")},
		Origin: from(FamilyHomeState, FamilyFollowing), Lifetime: withAccount, Handler: leader, Private: true})
	FamilyPausedFollower = family(Kind{Number: 142, Name: "paused followers", Key: Parts{userID("user"), userID("follower")},
		Origin: reverseOf(FamilyPaused), Lifetime: withAccount, Handler: leader, Private: true})
)

// FamilyEnded has the blocks and ended friendships of data formats up to 6 that fan-out has yet to apply to the
// other account: see EndedSources.
var FamilyEnded = family(Kind{Number: 32, Name: "ended friendships",
	Key:    Parts{userID("user"), userID("other"), label("act")},
	Origin: source, Lifetime: withAccount, Handler: leader,
	Export: notExported(temporary), Restore: notRestored(temporary), Feed: notFed(temporary), Access: Restricts})
