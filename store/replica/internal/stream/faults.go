package stream

// fault names a deliberate fault in the protocol, as in store/replica.
type fault string

const (
	skipRemovals        fault = "skip-removals"         // a source does not publish the removal of a row
	ignoreGaps          fault = "ignore-gaps"           // a subscriber continues after a lost batch
	replayBatches       fault = "replay-batches"        // a subscriber applies a late or repeated batch again
	cacheIgnoresSession fault = "cache-ignores-session" // a cache answers before it has the writes of the session
)
