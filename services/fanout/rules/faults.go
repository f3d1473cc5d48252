package rules

// fault names a deliberate fault, as in store/replica.
type fault string

const (
	skipRejects fault = "skip-rejects" // other servers are not told that a follow has ended
)
