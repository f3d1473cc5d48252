package model

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
)

// actions are the actions of users, with their relative frequency.
var actions = []struct {
	odds int
	play func(p *Player, ctx context.Context, user, other string) error
}{
	{30, (*Player).writes},
	{12, (*Player).answers},
	{12, follow},
	{4, between("unfollow", (*client.Client).Unfollow, always, (*Model).unfollow)},
	{5, between("befriend", befriend, unlessBlocked, (*Model).befriend)},
	{2, between("unfriend", (*client.Client).Unfriend, always, (*Model).unfriend)},
	{1, (*Player).blocks},
	{2, between("unblock", (*client.Client).UnblockUser, always, func(m *Model, u, o string) { delete(m.users[u].blocks, o) })},
	{2, between("mute", (*client.Client).MuteUser, always, func(m *Model, u, o string) { m.users[u].mutes[o] = true })},
	{2, between("unmute", (*client.Client).UnmuteUser, always, func(m *Model, u, o string) { delete(m.users[u].mutes, o) })},
	{12, mark("like", (*client.Client).Like, (*Model).like)},
	{3, mark("unlike", (*client.Client).Unlike, (*Model).unlike)},
	{6, (*Player).reposts},
	{2, mark("unrepost", (*client.Client).Unrepost, (*Model).unrepost)},
	{5, (*Player).edits},
	{4, (*Player).deletes},
	{2, (*Player).renames},
	{2, (*Player).describes},
	{2, (*Player).reads},
	{2, (*Player).prefers},
	{5, (*Player).publishes},
	{2, (*Player).makesList},
	{6, (*Player).putsOnList},
	{1, (*Player).takesOffList},
	{1, (*Player).renamesList},
	{1, (*Player).dropsList},
	{3, (*Player).restricts},
	{2, (*Player).moderatesPost},
	{3, (*Player).protects},
	{5, (*Player).decides},
	{1, (*Player).mutesWord},
	{3, (*Player).togglesTag},
	{3, mark("mute a thread", (*client.Client).MuteThread, (*Model).muteThread)},
	{2, mark("unmute a thread", (*client.Client).UnmuteThread, func(m *Model, u string, w *post) { delete(m.users[u].mutedThreads, w.thread) })},
	{4, (*Player).postsPoll},
	{6, (*Player).votes},
	{3, (*Player).pins},
	{4, mark("bookmark", (*client.Client).Bookmark, func(_ *Model, u string, w *post) { w.bookmarks[u] = true })},
	{2, mark("unbookmark", (*client.Client).Unbookmark, func(_ *Model, u string, w *post) { delete(w.bookmarks, u) })},
}

// Play performs n random actions.
func (p *Player) Play(ctx context.Context, n int) error {
	total := 0
	for _, a := range actions {
		total += a.odds
	}
	for i := range n {
		roll := p.rand.IntN(total)
		at := 0
		for ; roll >= actions[at].odds; at++ {
			roll -= actions[at].odds
		}
		// Ids have a resolution of one millisecond. Without this pause, actions would be
		// closer together in virtual time.
		time.Sleep(time.Millisecond)
		user, other := p.some()
		if err := actions[at].play(p, ctx, user, other); err != nil {
			return fmt.Errorf("act %d: %w", i, err)
		}
	}
	return nil
}

// between returns an action of one user towards another. allowed is the model's decision,
// and done updates the model.
func between(what string, call func(c *client.Client, ctx context.Context, ref, other string) error,
	allowed func(m *Model, user, other string) bool, done func(m *Model, user, other string),
) func(*Player, context.Context, string, string) error {
	return func(p *Player, ctx context.Context, user, other string) error {
		return p.perform(ctx, user, what, allowed(p.Model, user, other),
			func(c *client.Client) error { return call(c, ctx, user, other) },
			func() { done(p.Model, user, other) })
	}
}

func always(*Model, string, string) bool { return true }

func unlessBlocked(m *Model, user, other string) bool { return !m.blocked(user, other) }

var befriend = func(c *client.Client, ctx context.Context, ref, other string) error {
	_, err := c.Befriend(ctx, ref, other)
	return err
}

var follow = between("follow", (*client.Client).Follow, unlessBlocked, (*Model).requestFollow)

var block = between("block", (*client.Client).BlockUser, always, (*Model).block)

func (p *Player) blocks(ctx context.Context, user, other string) error {
	err := block(p, ctx, user, other)
	time.Sleep(propagationTime)
	return err
}

func (p *Player) writes(ctx context.Context, user, other string) error {
	visibility := []social.Visibility{social.Public, social.Public, social.Public, social.Unlisted, social.Followers, social.Direct}
	in := client.NewPost{Text: p.text(other), Visibility: visibility[p.rand.IntN(len(visibility))]}
	if in.Visibility == social.Followers && len(p.made)%2 == 0 {
		in.To = []string{other}
	}
	_, err := p.post(ctx, user, in)
	return err
}

func (p *Player) answers(ctx context.Context, user, other string) error {
	if len(p.made) == 0 {
		return nil
	}
	to := p.somePost()
	if w := p.Model.originalOf(to); w != nil && w.id != to {
		to = w.id // a reply to a repost replies to the original
	}
	_, err := p.post(ctx, user, client.NewPost{Text: p.text(other), ReplyTo: to})
	return err
}

// visiblePost returns a random post that a user may see, or the original if that is a repost. It
// returns nil if the random post is hidden; other tests cover those.
func (p *Player) visiblePost(user string) *post {
	if len(p.made) == 0 {
		return nil
	}
	id := p.somePost()
	if !p.Model.sees(user, id) {
		return nil
	}
	return p.Model.originalOf(id)
}

// mark returns an action that applies to a random post.
func mark(what string, call func(c *client.Client, ctx context.Context, id string) error, done func(m *Model, user string, w *post),
) func(*Player, context.Context, string, string) error {
	return func(p *Player, ctx context.Context, user, _ string) error {
		w := p.visiblePost(user)
		if w == nil {
			return nil
		}
		return p.perform(ctx, user, what, true,
			func(c *client.Client) error { return call(c, ctx, w.id) },
			func() { done(p.Model, user, w) })
	}
}

// reposts finds the id of the repost among the user's posts, since the reply does not
// contain it.
func (p *Player) reposts(ctx context.Context, user, _ string) error {
	w := p.visiblePost(user)
	if w == nil {
		return nil
	}
	var made social.Post
	return p.perform(ctx, user, "repost", w.visibility.Open(), func(c *client.Client) error {
		if err := c.Repost(ctx, w.id, ""); err != nil {
			return err
		}
		page, err := c.UserPosts(ctx, user, social.PageRequest{Limit: social.MaxPage})
		if err != nil {
			return err
		}
		i := slices.IndexFunc(page.Items, func(q social.Post) bool { return q.RepostOf == w.id })
		if i < 0 {
			return fmt.Errorf("the repost of %s is not among the newest posts of its author", w.id)
		}
		made = page.Items[i]
		return nil
	}, func() {
		if w.reposts[user] == "" {
			p.Model.Post(made)
			p.made = append(p.made, made.ID)
		}
	})
}

func (p *Player) edits(ctx context.Context, user, other string) error {
	id, ok := p.own(user)
	if !ok {
		return nil
	}
	words := p.text(other)
	return p.perform(ctx, user, "edit", len(p.Model.posts[id].votes) == 0 || words == p.Model.posts[id].text(), func(c *client.Client) error {
		_, err := c.EditPost(ctx, id, client.PostPatch{Text: words})
		return err
	}, func() { p.Model.edit(id, words) })
}

func (p *Player) deletes(ctx context.Context, user, _ string) error {
	id, ok := p.own(user)
	if !ok {
		return nil
	}
	return p.perform(ctx, user, "delete", true,
		once(func(c *client.Client) error { return c.DeletePost(ctx, id) }, http.StatusNotFound),
		func() { p.Model.deletePost(id) })
}

// maxRenames is how many former names an account can have.
const maxRenames = 20

func (p *Player) renames(ctx context.Context, user, _ string) error {
	u := p.Model.users[user]
	if u.renames == maxRenames {
		return nil
	}
	u.renames++
	p.names++
	name := fmt.Sprintf("user%d", p.names)
	return p.update(ctx, user, client.UserPatch{Username: &name})
}

func (p *Player) describes(ctx context.Context, user, _ string) error {
	display, bio := p.text("")[:5], p.text("")
	return p.update(ctx, user, client.UserPatch{DisplayName: &display, Bio: &bio})
}

func (p *Player) update(ctx context.Context, id string, patch client.UserPatch) error {
	var now social.User
	return p.perform(ctx, id, "update", true, func(c *client.Client) (err error) {
		now, err = c.UpdateUser(ctx, id, patch)
		return err
	}, func() {
		u := p.Model.users[id]
		u.name, u.display, u.bio = now.Username, now.DisplayName, now.Bio
		u.locked, u.unsearchable = now.Locked, now.Unsearchable
		if waiting := p.Model.usersWhere(func(other *user) bool { return other.followRequests[u.id] }); !u.locked && len(waiting) > 0 {
			for _, other := range waiting {
				p.Model.Follow(other, u.id)
			}
			time.Sleep(propagationTime) // the next action may rely on these follows
		}
	})
}

// DeleteUsers deletes n random accounts and all their data.
func (p *Player) DeleteUsers(ctx context.Context, n int) error {
	for range n {
		user, _ := p.some()
		err := p.perform(ctx, user, "delete user "+user, true,
			once(func(c *client.Client) error { return c.DeleteUser(ctx, user, p.passwords[user]) },
				http.StatusNotFound, http.StatusUnauthorized),
			func() { p.Model.deleteUser(user) })
		if err != nil {
			return err
		}
		delete(p.tokens, user)
	}
	time.Sleep(propagationTime) // posts are deleted asynchronously
	return nil
}

// reads marks a user's notifications as read up to a random one. This does not cover
// notifications that have not arrived yet, so reads first waits until all have.
func (p *Player) reads(ctx context.Context, user, _ string) error {
	inbox := p.Model.inbox(user)
	if len(inbox) == 0 || p.Model.users[user].notificationCount > social.MaxNotifications {
		return nil
	}
	at := p.rand.IntN(len(inbox))
	time.Sleep(propagationTime) // hidden notifications cannot be polled for
	want := fmt.Sprint(views(singles(inbox)))
	return p.perform(ctx, user, "read", true, func(c *client.Client) error {
		shown, err := p.Model.notices(ctx, c, client.NotificationOptions{Ungrouped: true})
		if err != nil {
			return err
		}
		if got := fmt.Sprint(shownViews(shown)); got != want { // the error has no status, so do retries
			return fmt.Errorf("inbox of %s:\n got %s\nwant %s", user, got, want)
		}
		return c.ReadNotifications(ctx, shown[at].ID)
	}, func() { p.Model.readUpTo(user, inbox[at].at) })
}

func (p *Player) prefers(ctx context.Context, user, _ string) error {
	kinds, froms := social.NotificationKinds(), []social.NotifyFrom{social.NotifyAll, social.NotifyAll, social.NotifyFollowing, social.NotifyOff}
	kind, from := kinds[p.rand.IntN(len(kinds))], froms[p.rand.IntN(len(froms))]
	var change social.NotificationPreferences
	*change.Of(kind) = from
	return p.perform(ctx, user, "prefer", true, func(c *client.Client) error {
		_, err := c.SetNotificationPreferences(ctx, change)
		return err
	}, func() { p.Model.users[user].prefers[kind] = from })
}

// channels is the number of channels.
const channels = 3

func channel(n int) string { return "channel-" + strconv.Itoa(n) }

func (p *Player) publishes(ctx context.Context, user, _ string) error {
	p.names++
	in := client.NewMessage{Channel: channel(p.rand.IntN(channels)), Message: p.text(""), Key: strconv.Itoa(p.names)}
	return p.perform(ctx, user, "publish", true, func(c *client.Client) error {
		_, err := c.Publish(ctx, in)
		return err
	}, func() { p.Model.messages[in.Channel] = append(p.Model.messages[in.Channel], message{user, in.Message}) })
}

// title returns a new title of a list.
func (p *Player) title() string {
	p.names++
	return "list " + strconv.Itoa(p.names)
}

// makesList creates a list. The API accepts no Idempotency-Key for this, and a failed
// attempt may have created the list. Every attempt therefore uses another title, and
// comparisons ignore the titles of failed ones.
func (p *Player) makesList(ctx context.Context, user, _ string) error {
	var made social.List
	return p.perform(ctx, user, "make list", true, func(c *client.Client) (err error) {
		title := p.title()
		if made, err = c.CreateList(ctx, client.NewList{Title: title}); err != nil {
			p.Model.uncertainLists[title] = true
		}
		return err
	}, func() {
		u := p.Model.users[user]
		u.lists = append(u.lists, &list{made.ID, made.Title, set{}})
	})
}

// onList applies an action to a random list of the user.
func (p *Player) onList(ctx context.Context, what, user string, allowed bool, call func(c *client.Client, id string) error, done func(l *list)) error {
	lists := p.Model.users[user].lists
	if len(lists) == 0 {
		return nil
	}
	l := lists[p.rand.IntN(len(lists))]
	return p.perform(ctx, user, what, allowed, func(c *client.Client) error { return call(c, l.id) }, func() { done(l) })
}

func (p *Player) putsOnList(ctx context.Context, user, other string) error {
	return p.onList(ctx, "put on list", user, !p.Model.blocked(user, other),
		func(c *client.Client, id string) error { return c.AddToList(ctx, id, other) },
		func(l *list) { l.members[other] = true })
}

func (p *Player) takesOffList(ctx context.Context, user, other string) error {
	return p.onList(ctx, "take off list", user, true,
		func(c *client.Client, id string) error { return c.RemoveFromList(ctx, id, other) },
		func(l *list) { delete(l.members, other) })
}

func (p *Player) renamesList(ctx context.Context, user, _ string) error {
	title := p.title()
	return p.onList(ctx, "rename list", user, true, func(c *client.Client, id string) error {
		_, err := c.UpdateList(ctx, id, client.ListPatch{Title: new(title)})
		return err
	}, func(l *list) { l.title = title })
}

func (p *Player) dropsList(ctx context.Context, user, _ string) error {
	return p.onList(ctx, "delete list", user, true,
		func(c *client.Client, id string) error { return c.DeleteList(ctx, id) },
		func(l *list) {
			u := p.Model.users[user]
			u.lists = without(u.lists, l)
		})
}
