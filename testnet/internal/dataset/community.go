package dataset

import (
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"
)

// Shape is the size of a generated community.
type Shape struct {
	Accounts int // at least 2
	Readers  int // the first accounts, which are active; 2 to Accounts
	Follows  int // of each reader; fewer than Accounts
	History  int // posts of earlier years, with as many likes
}

// The proportions of a generated community. With one reader in 25 accounts, an account has 15
// follows and 2.7 posts on average.
const (
	// ReaderPosts is the number of posts of each reader.
	ReaderPosts   = 10
	readerFollows = 45
	// otherPosts and otherFollows are averages over the accounts that are not readers.
	otherPosts, otherFollows = 2.4, 14

	accountsPerReader, minReaders = 25, 400

	postingPeriod, accountAge = 21 * 24 * time.Hour, 60 * 24 * time.Hour

	// tailIndex is that of the Pareto distribution. It gives one of 50,000 accounts nearly 10,000
	// followers, while half of them have fewer than 10.
	tailIndex = 1.4
)

// ShapeOf returns the usual shape of a community. In one of up to 400 accounts, all are readers.
func ShapeOf(accounts int) Shape {
	return Shape{Accounts: accounts, Readers: max(min(accounts, minReaders), accounts/accountsPerReader), Follows: min(readerFollows, accounts-1)}
}

// Community generates a dataset that depends on the arguments alone. All readers have equally many
// follows and posts. Those of the other accounts are heavy-tailed, and so is everybody's number of
// followers. On average a reader has about as many followers as follows, so that delivering its
// post is the same work in a community of any size. Posts are spread over three weeks, oldest first, after the History.
func Community(s Shape, words *Vocabulary) *Dataset {
	d := &Dataset{Kind: "mix" + strconv.Itoa(s.Accounts), Age: accountAge}
	for i := range s.Accounts {
		d.Users = append(d.Users, User{Username: d.Kind + "_" + strconv.Itoa(i)})
	}
	random, others := rand.New(rand.NewPCG(1, 1)), s.Accounts-s.Readers
	anyOther := func() func() int { // each call ranks the accounts anew
		ranked, rank := random.Perm(others), newDistribution(pareto(others, 1))
		return func() int { return s.Readers + ranked[rank.draw(random)] }
	}

	popular := newDistribution(slices.Concat(pareto(s.Readers, float64(s.Follows)), pareto(others, otherFollows)))
	followed, seen := make([][]int, s.Accounts), map[Follow]bool{}
	follow := func(n int, follower func() int) {
		for n > 0 {
			if f := (Follow{follower(), popular.draw(random)}); f.From != f.To && !seen[f] {
				seen[f], followed[f.From] = true, append(followed[f.From], f.To)
				n--
			}
		}
	}
	var authors []int
	for reader := range s.Readers {
		follow(s.Follows, func() int { return reader })
		authors = append(authors, slices.Repeat([]int{reader}, ReaderPosts)...)
	}
	follow(others*min(otherFollows, s.Accounts-1), anyOther())
	for from, all := range followed {
		for _, to := range all {
			d.Follows = append(d.Follows, Follow{from, to})
		}
	}

	author := anyOther()
	for range int(otherPosts * float64(others)) {
		authors = append(authors, author())
	}
	random.Shuffle(len(authors), func(i, j int) { authors[i], authors[j] = authors[j], authors[i] })
	if s.History > 0 {
		d.addHistory(s.History, words, random)
	}
	for i, author := range authors {
		friend := ""
		if all := followed[author]; len(all) > 0 {
			friend = d.Users[all[random.IntN(len(all))]].Username
		}
		age := postingPeriod / time.Duration(len(authors)) * time.Duration(len(authors)-i)
		d.Posts = append(d.Posts, Post{Author: author, Text: words.Text(random, friend), ReplyTo: NoReply, Age: age})
	}
	if s.History > 0 {
		d.addReactions(s.History, random)
	}
	return d
}

// pareto returns n descending weights with the given mean. They are evenly spaced quantiles, since
// a random sample of a heavy tail would vary widely with n.
func pareto(n int, mean float64) []float64 {
	weights, sum := make([]float64, n), 0.0
	for i := range weights {
		weights[i] = math.Pow(float64(i)+0.5, -1/tailIndex)
		sum += weights[i]
	}
	for i := range weights {
		weights[i] *= mean * float64(n) / sum
	}
	return weights
}

// distribution holds the running sums of weights.
type distribution []float64

func newDistribution(weights []float64) distribution {
	d, sum := make(distribution, len(weights)), 0.0
	for i, w := range weights {
		sum += w
		d[i] = sum
	}
	return d
}

// draw returns the index of a weight, with a probability in proportion to it.
func (d distribution) draw(random *rand.Rand) int {
	i, _ := slices.BinarySearch(d, random.Float64()*d[len(d)-1])
	return i
}
