package blocks

// fault names a deliberate fault, as in store/replica.
type fault string

const (
	ackWithoutBlock fault = "ack-without-block" // a block is acknowledged but not stored
	skipBlockCopies fault = "skip-block-copies" // an owner does not fetch its missing blocks
)
