package people

import "slices"

// Expectation holds the answers that every node must give, according to the journal. It follows
// from three simple rules:
//
//   - the effect of an acknowledged action exists. Its loss is excused if at least as many
//     disks were lost since it began as it had copies, unless the user is known to be spared;
//   - the effect of an action of unknown outcome may exist, and may appear at any time
//     before the next Settled mark;
//   - a user makes one request at a time, so the last action wins.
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

// Expected holds the permitted answers about a post or a follow: that it exists (Exists), that it
// does not (Gone), or either. Excused reports whether a permitted loss is part of the reason.
type Expected struct {
	Exists, Gone bool
	Excused      bool
	Versions     []string // permitted texts of a post that exists
	LostText     string   // the first text of a post whose loss is excused; otherwise ""
	Sound        string   // URL of the post's audio file; "" if it has none, or it is unknown
}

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
	for _, e := range entries {
		if !e.Mark() && r.excused(e) {
			excused++
			r.user(e.User).Loss = true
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
		case Follow, Unfollow:
			pairs[[2]string{e.User, e.Other}] = append(pairs[[2]string{e.User, e.Other}], e)
		}
	}
	for id, actions := range posts {
		r.user(actions[0].User).Posts[id] = r.post(actions)
	}
	for ends, actions := range pairs {
		r.user(ends[0]).Follows[ends[1]] = r.follow(actions)
	}
	return &Expectation{Users: r.users, Excused: excused}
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
	f := &Expected{Exists: true, Versions: r.versions(actions), Sound: actions[0].Sound}
	for _, e := range actions {
		excused := r.excused(e)
		f.Excused = f.Excused || excused
		switch {
		case e.Action == Post && excused:
			f.Gone, f.LostText = true, e.Text
		case e.Action == Delete:
			f.Gone = true
			f.Exists = f.Exists && (excused || !e.Acknowledged())
		}
	}
	return f
}

// versions returns the texts that a post may have: the one acknowledged last, earlier ones if the
// later ones may be lost, and all texts of unknown outcome since then.
func (r *reader) versions(actions []Entry) []string {
	var versions []string
	since := 0
	for _, e := range slices.Backward(actions) {
		if e.Action == Delete || !e.Acknowledged() {
			continue
		}
		versions = append(versions, e.Text)
		since = r.period(e)
		if !r.excused(e) {
			break
		}
	}
	for _, e := range actions {
		if e.Action == Edit && !e.Acknowledged() && r.period(e) >= since {
			versions = append(versions, e.Text)
		}
	}
	return versions
}

// follow derives the expected state of a follow from the actions on one pair of users.
func (r *reader) follow(actions []Entry) *Expected {
	f := &Expected{Gone: true}
	since := 0
	for _, e := range actions {
		switch {
		case !e.Acknowledged():
			continue
		case r.excused(e):
			f.Exists, f.Gone, f.Excused = f.Exists || e.Action == Follow, f.Gone || e.Action == Unfollow, true
		default:
			f = &Expected{Exists: e.Action == Follow, Gone: e.Action == Unfollow}
			since = r.period(e)
		}
	}
	for _, e := range actions {
		if !e.Acknowledged() && r.period(e) >= since {
			f.Exists, f.Gone = f.Exists || e.Action == Follow, f.Gone || e.Action == Unfollow
		}
	}
	return f
}
