package model

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
)

// operator is the pseudo-user that has the operator token.
const operator = "operator"

// Moderate lets the player act as a moderator, too, with the operator token.
func (p *Player) Moderate(token string) { p.tokens[operator] = token }

// active returns the users who are not suspended.
func (m *Model) active() []string { return m.usersWhere(func(u *user) bool { return !u.suspended }) }

// withheld reports whether moderation hides an account's activity from a viewer.
func (m *Model) withheld(viewer, account string) bool {
	u := m.users[account]
	return viewer != account && (u.suspended || u.silenced && (viewer == "" || !m.users[viewer].follows[account]))
}

// moderates performs a moderator action, if the player is allowed to.
func (p *Player) moderates(ctx context.Context, n social.NewAction, done func()) error {
	if p.tokens[operator] == "" {
		return nil
	}
	n.Reason = "by chance"
	return p.perform(ctx, operator, string(n.Action), true, once(func(c *client.Client) error {
		_, err := c.Moderate(ctx, n)
		return err
	}, http.StatusNotFound), done)
}

// restricts silences or suspends a user, or restores one, so that most stay in good standing.
func (p *Player) restricts(ctx context.Context, id, _ string) error {
	restricted := p.Model.usersWhere(func(u *user) bool { return u.silenced || u.suspended })
	if len(restricted) < 2 {
		u := p.Model.users[id]
		if p.rand.IntN(2) == 0 {
			return p.moderates(ctx, social.NewAction{Action: social.ActSilence, User: id}, func() { u.silenced = true })
		}
		return p.moderates(ctx, social.NewAction{Action: social.ActSuspend, User: id}, func() { u.suspended = true })
	}
	u := p.Model.users[restricted[p.rand.IntN(len(restricted))]]
	if err := p.moderates(ctx, social.NewAction{Action: social.ActRestore, User: u.id}, func() { u.silenced, u.suspended = false, false }); err != nil {
		return err
	}
	return p.perform(ctx, "", "log in", true, func(c *client.Client) error {
		s, err := c.LogIn(ctx, client.Login{Username: u.name, Password: p.passwords[u.id]})
		p.tokens[u.id] = s.Token
		return err
	}, func() {})
}

// moderatesPost removes a post of a user, or marks it as sensitive.
func (p *Player) moderatesPost(ctx context.Context, user, _ string) error {
	id, ok := p.own(user)
	switch {
	case !ok:
		return nil
	case p.rand.IntN(2) == 0:
		return p.moderates(ctx, social.NewAction{Action: social.ActRemove, Post: id}, func() { p.Model.deletePost(id) })
	}
	return p.moderates(ctx, social.NewAction{Action: social.ActMarkSensitive, Post: id}, func() { p.Model.posts[id].sensitive = true })
}

func (p *Player) protects(ctx context.Context, user, _ string) error {
	return p.update(ctx, user, client.UserPatch{Locked: new(p.rand.IntN(3) > 0), Unsearchable: new(p.rand.IntN(3) == 0)})
}

// requestFollow makes a user follow another or, if that account is locked, request to.
func (m *Model) requestFollow(user, other string) {
	if !m.users[other].locked || m.users[user].follows[other] {
		m.Follow(user, other)
		return
	}
	m.users[user].followRequests[other] = true
	m.notify(other, cause{kind: social.NotifyFollowRequest, actor: user})
}

func (m *Model) withdraw(user, other string) {
	delete(m.users[user].followRequests, other)
	m.removeNotification(other, cause{kind: social.NotifyFollowRequest, actor: user})
}

func (m *Model) applicants(of string) []string {
	return m.usersWhere(func(u *user) bool { return u.followRequests[of] && !u.suspended })
}

// decides approves or declines a request to follow a user. Without one, it removes a follower.
func (p *Player) decides(ctx context.Context, user, other string) error {
	call, done := (*client.Client).RemoveFollower, p.Model.unfollow
	if waiting := p.Model.applicants(user); len(waiting) > 0 {
		other, call, done = waiting[0], (*client.Client).ApproveFollower, p.Model.Follow
		if p.rand.IntN(3) == 0 {
			call, done = (*client.Client).DeclineFollower, p.Model.withdraw
		}
	}
	return p.perform(ctx, user, "decide about a follower", true, func(c *client.Client) error { return call(c, ctx, other) }, func() { done(other, user) })
}

func (p *Player) mutesWord(ctx context.Context, user, _ string) error {
	w := word(p.rand.IntN(words))
	return p.perform(ctx, user, "mute a word", true, func(c *client.Client) error { return c.MuteWords(ctx, w) }, func() { p.Model.users[user].mutedWord = w })
}

// togglesTag follows a hashtag, or unfollows it if it is followed.
func (p *Player) togglesTag(ctx context.Context, user, _ string) error {
	name, followed := social.FoldTag(tag(p.rand.IntN(tags))), p.Model.users[user].followedTags
	if followed[name] {
		return p.perform(ctx, user, "unfollow a hashtag", true, func(c *client.Client) error { return c.UnfollowTag(ctx, name) }, func() { delete(followed, name) })
	}
	return p.perform(ctx, user, "follow a hashtag", true, func(c *client.Client) error { return c.FollowTag(ctx, name) }, func() { followed[name] = true })
}

func (m *Model) muteThread(user string, w *post) {
	if _, muted := m.users[user].mutedThreads[w.thread]; !muted {
		m.users[user].mutedThreads[w.thread] = m.tick
	}
}

// mutesWordIn reports whether another user's post contains the word that a user mutes.
func (u *user) mutesWordIn(p *post) bool {
	return u.mutedWord != "" && p.author != u.id && slices.Contains(strings.Fields(p.text()), u.mutedWord)
}

// options are the options of every poll.
var options = []string{"red", "white", "none"}

// postsPoll creates a post with a poll and a warning, which quotes another post if it can.
func (p *Player) postsPoll(ctx context.Context, user, other string) error {
	in := client.NewPost{Text: p.text(other), ContentWarning: "wine", Poll: &social.NewPoll{Options: options, EndsAt: time.Now().AddDate(1, 0, 0)}}
	if w := p.visiblePost(user); w != nil && w.visibility == social.Public {
		in.Quote = w.id
	}
	_, err := p.post(ctx, user, in)
	return err
}

func (p *Player) votes(ctx context.Context, user, _ string) error {
	polls := p.Model.where(user, func(p *post) bool { return p.votes != nil })
	if len(polls) == 0 {
		return nil
	}
	id, choice := polls[p.rand.IntN(min(len(polls), 2))], p.rand.IntN(len(options))
	return p.perform(ctx, user, "vote", true, func(c *client.Client) error { return c.Vote(ctx, id, choice) }, func() { p.Model.posts[id].votes[user] = choice })
}

func (m *Model) pins(viewer, of string) []string {
	return m.where(viewer, func(p *post) bool { return p.pinned }, m.authored[of])
}

func (p *Player) pins(ctx context.Context, user, _ string) error {
	id, ok := p.own(user)
	if !ok {
		return nil
	}
	w, call := p.Model.posts[id], (*client.Client).Pin
	if w.pinned {
		call = (*client.Client).Unpin
	}
	allowed := w.pinned || w.visibility != social.Direct && len(p.Model.pins(user, user)) < social.MaxPins
	return p.perform(ctx, user, "pin", allowed, func(c *client.Client) error { return call(c, ctx, id) }, func() { w.pinned = !w.pinned })
}

// extras is what a post shows besides its text and its counts.
type extras struct {
	warning, quote                string
	sensitive, pinned, bookmarked bool
	votes, choices                []int
}

func (m *Model) extras(viewer string, p *post) extras {
	e := extras{warning: p.warning, sensitive: p.sensitive, pinned: p.pinned, bookmarked: p.bookmarks[viewer]}
	if m.sees(viewer, p.quote) {
		e.quote = p.quote + m.posts[p.quote].text()
	}
	if p.votes != nil {
		e.votes = make([]int, len(options))
	}
	for voter, choice := range p.votes {
		if !m.users[voter].suspended {
			e.votes[choice]++
		}
		if voter == viewer {
			e.choices = []int{choice}
		}
	}
	return e
}

func extrasOf(p *social.Post) extras {
	e := extras{warning: p.ContentWarning, quote: p.Quote, sensitive: p.Sensitive, pinned: p.Pinned, bookmarked: p.Viewer != nil && p.Viewer.Bookmarked}
	if p.Quoted != nil {
		e.quote += p.Quoted.Text
	}
	if p.Poll != nil {
		e.choices = p.Poll.Choices
		for _, o := range p.Poll.Options {
			e.votes = append(e.votes, o.Votes)
		}
	}
	return e
}
