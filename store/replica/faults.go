package replica

// fault names a deliberate fault in the protocol. A build with the tag `mutation` has
// the fault named by GRAPEVINE_MUTATION, to prove that the simulation detects each.
// internal/stream has more.
type fault string

const (
	dropHint            fault = "drop-hint"              // a hint holder loses what it accepted
	reuseDot            fault = "reuse-dot"              // a dot is used twice
	ackBeforeFsync      fault = "ack-before-fsync"       // a write is visible before its commit
	dropMarksEarly      fault = "drop-marks-early"       // a page does not mark the births that its dots ended
	dropCopyEarly       fault = "drop-copy-early"        // a moved copy is dropped before the owners have proved theirs
	skipStability       fault = "skip-stability"         // log entries are dropped before all owners have the dots
	snapshotKeepsAbsent fault = "snapshot-keeps-absent"  // a snapshot does not remove what its sender lacks
	serveBeforeCaughtUp fault = "serve-before-caught-up" // a copy that lacks writes answers reads
	trustOldDisk        fault = "trust-old-disk"         // a restored disk keeps its old replica id
	passChange          fault = "pass-change"            // View.Changes skips the first change
	dropUnfinished      fault = "drop-unfinished"        // a partition moves without the changes that fan-out has not finished
	skipRelay           fault = "skip-relay"             // owners whose link has failed do not use a relay
	skipValidation      fault = "skip-validation"        // a transaction commits although the rows that it read have changed
)
