package backups

// fault names a deliberate fault, as in store/replica. The simulation of this package catches each.
type fault string

const (
	sweepDuringBackup fault = "sweep-during-backup" // blocks are removed although a backup is unfinished
	reuseAnyBlock     fault = "reuse-any-block"     // a backup uses blocks that no other backup holds
)
