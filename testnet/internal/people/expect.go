package people

import (
	"cmp"
	"slices"
)

// Expectation holds the answers that every node must give, according to the journal. It follows
// from four simple rules:
//
//   - the effect of an acknowledged action exists. Its loss is excused if at least as many
//     disks were lost since it began as it had copies, unless the user is known to be spared;
//   - the effect of an action of unknown outcome may exist, and may appear at any time
//     before the next Settled mark;
//   - the later action wins, by the cluster's time. A user makes one request at a time and has a session, so
//     their acknowledged actions keep their order whatever the clocks say;
//   - all attempts with one key are one post.
type Expectation struct {
	Users   map[string]*User // by id
	Excused int              // acknowledged actions whose loss the guarantee permits
}

// User is what is expected of one account.
type User struct {
	ID, Name string
	Excused  bool                 // the loss of its sign-up is excused
	Loss     bool                 // the loss of any of its actions is excused
	Posts    map[string]*Expected // by id
	Follows  map[string]*Expected // by the id of the followed user
	Maybe    map[string]bool      // texts of posts that may exist, with unknown ids
}

// Expected holds the permitted answers about a post, a follow or a like: that it exists (Exists), that it
// does not (Gone), or either. Excused reports whether a permitted loss is part of the reason.
type Expected struct {
	Exists, Gone bool
	Excused      bool
	Versions     []string // permitted texts of a post that exists
	Sound        string   // URL of the post's audio file; "" if it has none, or it is unknown

	Author  string               // id
	Key     string               // the post's first text
	Aliases []string             // further ids that the author was given for the post
	Parent  string               // id of the post that it answers, or ""
	Likes   map[string]*Expected // by the id of the user
	Replies []*Expected
}

// isSure reports whether only one answer is permitted.
func (f *Expected) isSure() bool { return f.Exists != f.Gone }

// Expect derives an Expectation from the entries of a journal.
func Expect(entries []Entry) *Expectation {
	r := &reader{users: map[string]*User{}}
	for _, e := range entries {
		if e.Mark() {
			r.marks = append(r.marks, e)
		}
	}
	excused := 0
	posts, pairs := map[string][]Entry{}, map[[2]string][]Entry{}
	var likes []Entry
	for _, e := range entries {
		if !e.Mark() && r.excused(e) {
			excused++
			r.user(e.User).Loss, r.user(cmp.Or(e.By, e.User)).Loss = true, true
		}
		switch e.Action {
		case SignUp:
			u := r.user(e.User)
			u.Name, u.Excused = e.Name, r.excused(e)
		case Post, Edit, Delete:
			if e.Post == "" {
				r.user(e.User).Maybe[e.Text] = true
				continue
			}
			posts[e.Post] = append(posts[e.Post], e)
		case Follow, Unfollow, Request:
			pairs[[2]string{e.User, e.Other}] = append(pairs[[2]string{e.User, e.Other}], e)
		case Like, Unlike:
			likes = append(likes, e)
		}
	}
	byID := map[string]*Expected{}
	for id, actions := range posts {
		f := r.post(actions)
		r.user(actions[0].User).Posts[id], byID[id] = f, f
		for _, alias := range f.Aliases {
			byID[alias] = f
		}
	}
	for id := range posts {
		if parent := byID[byID[id].Parent]; parent != nil {
			parent.Replies = append(parent.Replies, byID[id])
		}
	}
	r.likes(likes, byID)
	for ends, actions := range pairs {
		r.user(ends[0]).Follows[ends[1]] = r.switched(actions)
	}
	return &Expectation{Users: r.users, Excused: excused}
}

// likes adds the likes to the posts. It permits either answer about a user who has used two ids of a post and
// removed a like, since that user saw two posts.
func (r *reader) likes(all []Entry, posts map[string]*Expected) {
	type like struct {
		post *Expected
		user string
	}
	byLike := map[like][]Entry{}
	for _, e := range all {
		l := like{posts[e.Other], e.User}
		byLike[l] = append(byLike[l], e)
	}
	for l, actions := range byLike {
		f := r.switched(actions)
		if slices.ContainsFunc(actions, func(e Entry) bool { return e.Other != actions[0].Other }) &&
			slices.ContainsFunc(actions, func(e Entry) bool { return e.Action == Unlike }) {
			f.Exists, f.Gone = true, true
		}
		l.post.Likes[l.user] = f
	}
}

// reader builds an Expectation.
type reader struct {
	marks []Entry
	users map[string]*User
}

func (r *reader) user(id string) *User {
	u := r.users[id]
	if u == nil {
		u = &User{ID: id, Posts: map[string]*Expected{}, Follows: map[string]*Expected{}, Maybe: map[string]bool{}}
		r.users[id] = u
	}
	return u
}

// excused reports whether the durability guarantee permits the loss of an acknowledged action.
func (r *reader) excused(e Entry) bool {
	copies, lost := e.Copies, 0
	for _, mark := range r.marks[e.Begun:] {
		if mark.Action == Settled {
			copies, lost = mark.Copies, 0
			continue
		}
		if lost++; e.Acknowledged() && lost >= copies && !slices.Contains(mark.Spared, e.User) {
			return true
		}
	}
	return false
}

// period returns the number of Settled marks before an action began. Requests that were in flight
// in one period have ended in the next.
func (r *reader) period(e Entry) int {
	n := 0
	for _, mark := range r.marks[:e.Begun] {
		if mark.Action == Settled {
			n++
		}
	}
	return n
}

// post derives the expected state of a post from the actions on it, the first of which created it.
func (r *reader) post(actions []Entry) *Expected {
	f := &Expected{
		Exists: true, Versions: r.versions(actions), Sound: actions[0].Sound,
		Author: actions[0].User, Key: actions[0].Text, Parent: actions[0].Other, Likes: map[string]*Expected{},
	}
	for _, e := range actions {
		if e.Action == Post && e.Alias != "" {
			f.Aliases = append(f.Aliases, e.Alias)
		}
		excused := r.excused(e)
		f.Excused = f.Excused || excused
		switch {
		case e.Action == Post && excused:
			f.Gone = true
		case e.Action == Delete:
			f.Gone = true
			f.Exists = f.Exists && (excused || !e.Acknowledged())
		}
	}
	return f
}

// versions returns the texts that a post may have. The first is the one acknowledged last.
func (r *reader) versions(actions []Entry) []string {
	var acknowledged, unknown []string
	for _, e := range slices.Backward(r.contenders(slices.DeleteFunc(slices.Clone(actions), func(e Entry) bool {
		return e.Action == Delete || e.Alias != ""
	}))) {
		if e.Acknowledged() {
			acknowledged = append(acknowledged, e.Text)
		} else {
			unknown = append(unknown, e.Text)
		}
	}
	return append(acknowledged, unknown...)
}

// switched derives the expected state of a follow or a like from the actions on it.
func (r *reader) switched(actions []Entry) *Expected {
	f := &Expected{Gone: !slices.ContainsFunc(actions, r.isFirm)}
	for _, e := range r.contenders(actions) {
		if e.Action == Unfollow || e.Action == Unlike {
			f.Gone = true
		} else {
			f.Exists = true
		}
		f.Excused = f.Excused || r.excused(e)
	}
	return f
}

// isFirm reports whether an action has certainly decided, unless a later one has.
func (r *reader) isFirm(e Entry) bool {
	return e.Acknowledged() && e.Action != Request && !r.excused(e)
}

// contenders returns those actions on one thing that may be the one that wins: all but those that
// the last firm one defeats.
func (r *reader) contenders(actions []Entry) []Entry {
	for i, last := range slices.Backward(actions) {
		if r.isFirm(last) {
			return append(slices.DeleteFunc(slices.Clone(actions[:i]), func(e Entry) bool {
				isInSession := e.Acknowledged() && e.By == last.By
				return isInSession || r.period(e) < r.period(last) || e.precedes(last)
			}), actions[i:]...)
		}
	}
	return actions
}
