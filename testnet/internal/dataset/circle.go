package dataset

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strconv"
)

// Circle returns a dataset of n users, each of whom follows exactly follows others, which must be
// fewer than n. They correspond to the best connected users of graph, and keep their follows from
// it. Whatever graph lacks is drawn at random, so an empty one yields a generated graph of the same
// shape. Usernames begin with kind. The result is deterministic.
func Circle(graph *Dataset, kind string, n, follows int) *Dataset {
	followed := make([][]int, max(len(graph.Users), n))
	for _, f := range graph.Follows {
		followed[f.From] = append(followed[f.From], f.To)
	}
	ranked := make([]int, len(followed))
	for user := range ranked {
		ranked[user] = user
	}
	slices.SortStableFunc(ranked, func(a, b int) int { return cmp.Compare(len(followed[b]), len(followed[a])) })

	d, random := &Dataset{Kind: kind}, rand.New(rand.NewPCG(1, 1))
	for i, user := range ranked[:n] {
		var friends, strangers []int
		for _, j := range random.Perm(n) {
			if slices.Contains(followed[user], ranked[j]) {
				friends = append(friends, j)
			} else if j != i {
				strangers = append(strangers, j)
			}
		}
		d.Users = append(d.Users, User{Username: kind + "_" + strconv.Itoa(i)})
		for _, j := range append(friends, strangers...)[:follows] {
			d.Follows = append(d.Follows, Follow{i, j})
		}
	}
	return d
}
