package subscription

// fault names a deliberate fault in the protocol, as in store/replica.
type fault string

const (
	skipFeed            fault = "skip-feed"             // an owner does not push the removal of a row to the nodes that cache it
	cacheIgnoresSession fault = "cache-ignores-session" // a cache answers before it has the writes of the session
)
