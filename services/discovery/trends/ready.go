package trends

import "grapevine/store"

// Ready reports whether this node serves a partition and has counted its hashtags.
func (c *Counter) Ready(p store.Partition) bool {
	c.mu.Lock()
	counted := c.parts[p] != nil
	c.mu.Unlock()
	return counted && c.cfg.Serves(p)
}
