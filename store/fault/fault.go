// Package fault lists the deliberate faults that the simulations must detect. A build with the tag
// `mutation` has the one that GRAPEVINE_MUTATION names, and any other build has none.
package fault

// Name identifies a fault.
type Name string

// The faults.
const (
	// In store.
	AddWins Name = "add-wins" // a removal ends only the births that its coordinator has seen

	// In store/blocks.
	SkipPacing      Name = "skip-pacing"       // blocks are sent at once, ahead of rows
	AckWithoutBlock Name = "ack-without-block" // a block is acknowledged but not stored
	SkipBlockCopies Name = "skip-block-copies" // an owner does not fetch its missing blocks

	// In store/memo.
	IgnoreChanges Name = "memo-ignores-changes" // a cached value is served after its rows have changed

	// In store/replica.
	ConfirmOneCopy      Name = "confirm-one-copy"       // a default write succeeds without a second copy
	DropHint            Name = "drop-hint"              // a hint holder loses what it accepted
	ReuseDot            Name = "reuse-dot"              // a dot is used twice
	AckBeforeFsync      Name = "ack-before-fsync"       // a write is visible before its commit
	DropMarksEarly      Name = "drop-marks-early"       // a page does not mark the births that its dots ended
	DropCopyEarly       Name = "drop-copy-early"        // a moved copy is dropped before the owners have proved theirs
	SkipStability       Name = "skip-stability"         // log entries are dropped before all owners have the dots
	SnapshotKeepsAbsent Name = "snapshot-keeps-absent"  // a snapshot does not remove what its sender lacks
	ServeBeforeCaughtUp Name = "serve-before-caught-up" // a copy that lacks writes answers reads
	TrustOldDisk        Name = "trust-old-disk"         // a restored disk keeps its old replica id
	PassChange          Name = "pass-change"            // View.Changes skips the first change
	DropUnfinished      Name = "drop-unfinished"        // a partition moves without the changes that fan-out has not finished
	SkipRelay           Name = "skip-relay"             // owners whose link has failed do not use a relay
	IgnoreLease         Name = "ignore-lease"           // a write is applied although its sender has given up
	KeepIndexRows       Name = "keep-index-rows"        // indexes and counts keep what a row contributed before it changed
	SkipValidation      Name = "skip-validation"        // a transaction commits although the rows that it read have changed

	// In store/watermark.
	SkipWatermark Name = "skip-watermark" // a page shows items although older ones are still on their way

	// In services/accounts/users.
	TrustUnchecked Name = "trust-unchecked" // a token is accepted if its account is unreachable

	// In services/platform/paging.
	FailPartialPages Name = "fail-partial-pages" // one unreachable item fails a page
	PassHoles        Name = "pass-holes"         // an app or a cursor is led past items that are unreachable

	// In services/feeds/live.
	SkipMissedChanges Name = "skip-missed-changes" // a stream does not look for the deletions and edits that it has missed

	// In store/replica/internal/stream.
	SkipRemovals        Name = "skip-removals"         // a source does not publish the removal of a row
	IgnoreGaps          Name = "ignore-gaps"           // a subscriber continues after a lost batch
	ReplayBatches       Name = "replay-batches"        // a subscriber applies a late or repeated batch again
	CacheIgnoresSession Name = "cache-ignores-session" // a cache answers before it has the writes of the session

	// In services/platform/schema.
	KeepAttempts Name = "keep-attempts" // two posts with one idempotency key both stay

	// In services/fanout/rules.
	SkipRejects Name = "skip-rejects" // other servers are not told that a follow has ended

	// In services/integrations/jobs.
	KeepLease Name = "keep-lease" // a job whose lease has expired is not requeued

	// In services/integrations/objects.
	LeaveFormerContent Name = "leave-former-content" // the former content of an object is not removed
	SkipMajority       Name = "skip-majority"        // objects are read and written without a majority of their owners

	// In services/feeds/timeline.
	KeepViews     Name = "keep-views"      // a view is used although the node may have missed posts
	SkipLatePosts Name = "skip-late-posts" // a view ignores a post that arrives after a newer one

	// In node/front/gateway.
	ForwardTwice  Name = "forward-twice"  // a write whose reply was lost goes to the next owner
	ForgetSession Name = "forget-session" // a home node ignores its account's recent writes
	TrustNewHome  Name = "trust-new-home" // a node that has just become the home reads as usual

	// In node/clock.
	TrustSystemClock Name = "trust-system-clock" // a node uses its system clock as it is

	// In node/ops/backups.
	SweepDuringBackup Name = "sweep-during-backup" // blocks are removed although a backup is unfinished
	ReuseAnyBlock     Name = "reuse-any-block"     // a backup uses blocks that no other backup holds

	// In node/rotation.
	SwitchEarly Name = "switch-early" // a rotation does not wait until every node has saved its phase
)
