package dataset

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"time"
)

const (
	// PostsPerAccount is the usual size of a history.
	PostsPerAccount = 10
	historyPeriod   = 5 * 365 * 24 * time.Hour
	// One in replyShare posts is a reply, to one of the conversationSpan posts before it.
	replyShare, conversationSpan = 3, 2000
	// In an old community, more accounts read, since each does so only a few times a day, and they follow more.
	accountsPerVisitor, visitorFollows = 5, 96
)

// OldShapeOf returns the usual shape of a community with a number of posts from earlier years.
func OldShapeOf(accounts, history int) Shape {
	return Shape{Accounts: accounts, Readers: max(min(accounts, minReaders), accounts/accountsPerVisitor), Follows: min(visitorFollows, accounts-1), History: history}
}

// addHistory adds n posts of the years before postingPeriod. Their authors are heavy-tailed.
func (d *Dataset) addHistory(n int, words *Vocabulary, random *rand.Rand) {
	d.Kind, d.Age = d.Kind+"h"+strconv.Itoa(n), d.Age+historyPeriod
	for i := range d.Users {
		d.Users[i].Username = d.Kind + "_" + strconv.Itoa(i)
	}
	authors := newDistribution(pareto(len(d.Users), 1)) // the most followed readers have written the most
	for i := range n {
		age := postingPeriod + historyPeriod/time.Duration(n)*time.Duration(n-i)
		d.Posts = append(d.Posts, Post{Author: authors.draw(random), Text: words.Text(random, ""), ReplyTo: NoReply, Age: age})
	}
}

// addReactions turns some posts into replies, and adds up to n likes. A few posts get many of both.
func (d *Dataset) addReactions(n int, random *rand.Rand) {
	weights := pareto(len(d.Posts), 1)
	random.Shuffle(len(weights), func(i, j int) { weights[i], weights[j] = weights[j], weights[i] })
	popular := newDistribution(weights)
	for i := replyShare; i < len(d.Posts); i += replyShare {
		from, to := popular[max(i-conversationSpan, 0)], popular[i-1]
		d.Posts[i].ReplyTo, _ = slices.BinarySearch(popular[:i-1], from+random.Float64()*(to-from))
	}
	fans, seen := newDistribution(pareto(len(d.Users), 1)), map[Like]bool{}
	for range n {
		if like := (Like{fans.draw(random), popular.draw(random)}); !seen[like] {
			seen[like], d.Likes = true, append(d.Likes, like)
		}
	}
}
