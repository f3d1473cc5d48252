package people

import (
	"cmp"
	"fmt"
	"slices"
)

// Fault is a wrong answer of a node.
type Fault struct {
	Kind   string `json:"kind"` // one of the constants below
	Node   int    `json:"node"` // the queried one
	User   string `json:"user"`
	Thing  string `json:"thing"` // id of a post or of a followed user
	Detail string `json:"detail"`
}

func (f Fault) String() string {
	return fmt.Sprintf("%s: node %d, @%s, %s: %s", f.Kind, f.Node, f.User, f.Thing, f.Detail)
}

// The kinds of fault.
const (
	Lost        = "lost"        // acknowledged but missing, or different from what was acknowledged
	Resurrected = "resurrected" // acknowledged as deleted, but present
	Unexpected  = "strange"     // it was never requested
	Twice       = "twice"       // two attempts with one key have not become one post
	Denied      = "denied"      // a 401 or a 404 for what all owners have
	Diverged    = "divided"     // nodes that have converged answer differently
	Stuck       = "stuck"       // a session that no node serves any more
	Backwards   = "backwards"   // a session did not read what it had written
	Late        = "late"        // an asynchronous effect that has not arrived
	Complaint   = "complaint"   // a node reported an error
)

// Verdict is the result of comparing the nodes' answers with the journal.
type Verdict struct {
	Faults      []Fault
	Posts       int // in the journal
	Follows     int // pairs
	Answers     int // compared
	ExcusedLost int // items that differ from what was acknowledged because of a permitted loss

	excused map[string]bool
}

// Judge compares all answers with what is expected.
func Judge(x *Expectation, answers []Answers) *Verdict {
	v := &Verdict{excused: map[string]bool{}}
	byUser := map[string][]Answers{}
	for _, a := range v.withFirstIDs(x, answers) {
		byUser[a.User] = append(byUser[a.User], a)
	}
	for id, u := range x.Users {
		v.Posts += len(u.Posts)
		v.Follows += len(u.Follows)
		for _, a := range byUser[id] {
			j := judge{v, u, a}
			v.Answers += 1 + len(u.Posts) + len(u.Follows)
			if j.account() {
				j.posts(x)
				j.follows()
				j.followers(x)
				j.home(x)
				j.agrees(byUser[id][0])
			}
		}
	}
	v.ExcusedLost = len(v.excused)
	v.Faults = slices.DeleteFunc(v.Faults, func(late Fault) bool { // do not also report a lost item as late
		return late.Kind == Late && slices.ContainsFunc(v.Faults, func(f Fault) bool { return f.Kind == Lost && f.Thing == late.Thing })
	})
	slices.SortFunc(v.Faults, func(a, b Fault) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.User, b.User), cmp.Compare(a.Thing, b.Thing), a.Node-b.Node)
	})
	return v
}

// withFirstIDs returns the answers with each post under the id that its author was given first, since any attempt
// may be the one that stays. It reports the attempts that should not have stayed.
func (v *Verdict) withFirstIDs(x *Expectation, answers []Answers) []Answers {
	first := map[string]string{}
	answers = slices.Clone(answers)
	for i, a := range answers {
		u := x.Users[a.User]
		if u == nil {
			continue
		}
		posts, seen := map[string]string{}, map[string]bool{}
		for id, text := range a.Posts {
			first[id] = u.firstID(id, text)
			f := u.Posts[first[id]]
			if _, has := posts[first[id]]; has || f == nil && seen[text] {
				judge{v, u, a}.fault(Twice, first[id], "%q is there twice", text)
			} else if first[id] != id && !f.Exists {
				judge{v, u, a}.fault(Twice, first[id], "%q was deleted, but still exists as %s", text, id)
			}
			posts[first[id]], seen[text] = text, true
		}
		answers[i].Posts = posts
	}
	for i, a := range answers {
		answers[i].Home = nil
		for _, id := range a.Home {
			answers[i].Home = append(answers[i].Home, cmp.Or(first[id], id))
		}
	}
	return answers
}

// firstID returns the id that the user was given first for a post, or else the post's own.
func (u *User) firstID(id, text string) string {
	if u.Posts[id] != nil {
		return id
	}
	for first, f := range u.Posts {
		if f.Key == text || slices.Contains(f.Versions, text) {
			return first
		}
	}
	return id
}

// judge compares the answers of one node about one user.
type judge struct {
	*Verdict
	user *User
	got  Answers
}

func (j judge) fault(kind, thing, detail string, args ...any) {
	j.Faults = append(j.Faults, Fault{
		Kind: kind, Node: j.got.Node, User: j.user.Name, Thing: thing, Detail: fmt.Sprintf(detail, args...),
	})
}

// account compares the account and its session. It reports whether the account exists, so
// that there is more to compare.
func (j judge) account() bool {
	switch {
	case !j.got.Known && j.user.Excused:
		j.excused[j.user.ID] = true
	case !j.got.Known:
		j.fault(Lost, j.user.ID, "there is no such account")
	case j.got.Stuck != "" && j.user.Loss:
		j.excused[j.user.ID] = true // the session contains a lost write
	case j.got.Stuck != "":
		j.fault(Stuck, j.user.ID, "%s", j.got.Stuck)
	}
	return j.got.Known
}

func (j judge) posts(x *Expectation) {
	for id, f := range j.user.Posts {
		j.post(id, f)
		for _, id := range append([]string{id}, f.Aliases...) {
			if !f.Gone {
				j.reactions(x, id, f)
			}
		}
	}
	for id, text := range j.got.Posts {
		if j.user.Posts[id] == nil && !j.user.Maybe[text] {
			j.fault(Unexpected, id, "a post that nobody made: %q", text)
		}
	}
}

// reactions compares the likes and replies that one id of a post lists, where the journal permits one answer.
func (j judge) reactions(x *Expectation, id string, f *Expected) {
	if likes, asked := j.got.Likes[id]; asked {
		for user, like := range f.Likes {
			if listed := slices.Contains(likes, user); like.isSure() && !x.Users[user].Excused && listed != like.Exists {
				j.fault(Late, id, "the like of @%s is listed: %t", x.Users[user].Name, listed)
			}
		}
	}
	if replies, asked := j.got.Replies[id]; asked {
		for _, reply := range f.Replies {
			listed := slices.ContainsFunc(reply.Versions, func(text string) bool { return slices.Contains(replies, text) })
			if reply.isSure() && !x.Users[reply.Author].Excused && listed != reply.Exists {
				j.fault(Late, id, "the reply %q is listed: %t", reply.Key, listed)
			}
		}
	}
}

func (j judge) post(id string, f *Expected) {
	text, listed := j.got.Posts[id]
	for _, given := range append([]string{id}, f.Aliases...) {
		// An id may be lost with its attempt, while another attempt stays.
		if read, asked := j.got.Read[given]; asked && read != listed && (read || !f.Excused) {
			j.fault(Diverged, given, "in the list of posts: %t; asked for by itself: %t", listed, read)
		}
	}
	if wrong := j.got.BadSounds[id]; wrong != "" && !f.Gone {
		j.fault(Lost, id, "%s", wrong)
	}
	if j.got.LeftoverSounds[id] && !f.Exists {
		j.fault(Resurrected, id, "the post was deleted, but its audio file still exists")
	}
	switch {
	case listed && !f.Exists:
		j.fault(Resurrected, id, "the post was deleted, but still exists")
	case !listed && !f.Gone:
		j.fault(Lost, id, "the post is missing")
	case listed && !slices.Contains(f.Versions, text):
		j.fault(Lost, id, "it says %q; acknowledged or possible is %q", text, f.Versions)
	case f.Excused && (!listed || text != f.Versions[0]):
		j.excused[id] = true
	}
}

func (j judge) follows() {
	for id, f := range j.user.Follows {
		switch following := j.got.Follows[id]; {
		case following && !f.Exists:
			j.fault(Resurrected, id, "still follows an account that they unfollowed")
		case !following && !f.Gone:
			j.fault(Lost, id, "does not follow an account that they followed")
		}
	}
	for id := range j.got.Follows {
		if j.user.Follows[id] == nil {
			j.fault(Unexpected, id, "follows an account that they never followed")
		}
	}
}

// followers compares the list of followers, where the journal permits one answer.
func (j judge) followers(x *Expectation) {
	for id, u := range x.Users {
		switch f, listed := u.Follows[j.user.ID], j.got.Followers[id]; {
		case f == nil || u.Excused || !f.isSure():
		case listed != f.Exists:
			j.fault(Late, id, "is listed as a follower: %t", listed)
		}
	}
}

// home compares the home timeline, where the journal permits one answer: it has the posts
// of the user and of those whom they follow.
func (j judge) home(x *Expectation) {
	shown, oldest := map[string]bool{}, ""
	for _, id := range j.got.Home {
		shown[id], oldest = true, id
	}
	if j.got.HomeComplete {
		oldest = ""
	}
	for author, u := range x.Users {
		follow := cmp.Or(j.user.Follows[author], &Expected{Gone: true})
		follows, unsure := follow.Exists || author == j.user.ID, !follow.isSure()
		for id, f := range u.Posts {
			switch {
			case shown[id] && !f.Exists:
				j.fault(Resurrected, id, "a deleted post is in the home timeline")
			case unsure, f.Parent != "": // home leaves out some replies
			case shown[id] && !follows:
				j.fault(Late, id, "the home timeline still has a post of @%s", u.Name)
			case !shown[id] && !f.Gone && follows && id > oldest:
				j.fault(Late, id, "the home timeline lacks a post of @%s", u.Name)
			}
		}
	}
}

// agrees compares the answers with those of another node. They must be equal, even where
// the journal permits several answers.
func (j judge) agrees(other Answers) {
	differ := map[string]bool{}
	compare(differ, j.got.Posts, other.Posts)
	compare(differ, j.got.Follows, other.Follows)
	for thing := range differ {
		j.fault(Diverged, thing, "node %d gives a different answer", other.Node)
	}
}

// compare adds the keys under which two maps differ.
func compare[V comparable](differ map[string]bool, a, b map[string]V) {
	for _, pair := range [][2]map[string]V{{a, b}, {b, a}} {
		for k, v := range pair[0] {
			if w, ok := pair[1][k]; !ok || v != w {
				differ[k] = true
			}
		}
	}
}
