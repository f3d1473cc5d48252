package fanout

// fault names a deliberate fault, as in store/replica.
type fault string

const (
	skipPausedPosts fault = "skip-paused-posts" // posts made while a reader returns are not delivered
	skipRejects     fault = "skip-rejects"      // other servers are not told that a follow has ended
)
