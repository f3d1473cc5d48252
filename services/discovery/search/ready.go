package search

import "grapevine/store"

// Ready reports whether this node serves a partition and has indexed it.
func (x *Indexer) Ready(p store.Partition) bool { return x.answers(p) }
