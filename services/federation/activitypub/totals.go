package activitypub

// maxTotal is the highest total that is believed, as in Mastodon.
const maxTotal = 100_000_000

// Totals are the sizes of the collections that are embedded in a post. One that is not given is nil.
type Totals struct {
	Likes   *int `json:"likes,omitempty"`
	Shares  *int `json:"shares,omitempty"`
	Replies *int `json:"replies,omitempty"`
}

func (n node) totals() Totals {
	return Totals{n.node("likes").total(), n.node("shares").total(), n.node("replies").total()}
}

// total returns the size of a collection, or nil.
func (n node) total() *int {
	f, ok := n.fields["totalItems"].(float64)
	if !ok || f < 0 {
		return nil
	}
	return new(int(min(f, maxTotal)))
}
