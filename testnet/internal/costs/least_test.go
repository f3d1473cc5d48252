package costs_test

// floor is the least that the design needs for a request on six nodes. DESIGN.md has the rules for it.
type floor struct {
	messages, trips, commits int
	why                      string
}

// least returns the floors of the most common kinds, cold and warm.
func least() map[string][]floor {
	cached := floor{2, 1, 0, "forward to the home node, whose caches have the rest"}
	return map[string][]floor{
		"app home":          {{12, 3, 0, "forward; lists with their posts from 4 peers; a parent from 1"}, cached},
		"app home, page 2":  {{18, 4, 0, "forward; lists and posts from 4 peers; links from 3; a grandparent"}, cached},
		"app notifications": {{10, 2, 0, "forward; the actors, their counts and a parent from 4 peers"}, cached},
		"app a post":        {{4, 2, 0, "forward; the post, its counts and its author are in one slot"}, cached},
		"app a thread":      {{4, 2, 0, "forward; the post and its list of replies, which the home node stores"}, cached},
		"app a profile":     {{4, 2, 0, "forward; the account and its counts are in one slot"}, cached},
		"app profile posts": {{6, 3, 0, "forward; the list and its posts are in one slot; those mentioned"}, cached},
		"app like": {
			{8, 3, 3, "forward; read the post at its source, which renews; copy"},
			{8, 3, 3, "forward; renew at the post's source, to see a block; copy"},
		},
		"app post": {
			{6, 2, 3, "forward; copy, since all rows are in the member's slot"},
			{6, 2, 3, "the same"},
		},
		"inbox Create": {
			{6, 2, 3, "to the leader; copy, since the URI names the post's slot"},
			{6, 2, 3, "the same"},
		},
		"inbox Like": {
			{8, 3, 3, "to the leader; read the post at its source; copy one write"},
			{8, 3, 3, "the same, with a renewal in place of the read"},
		},
	}
}
