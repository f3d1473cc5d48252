package people

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// script makes a journal out of lines such as "post p1 2": an action, its target, and its copies,
// where 0 is an unknown outcome. "settled 3" and "disk-lost" are marks. All actions belong to one
// user, who follows others by their ids. Every edit sets the text "edit N", where N is its line
// number, counted from 1. The actions are simultaneous, unless a line "later" is between them. An action that
// ends in "dropped" got no response, and one that ends in "by" was that of the followed user.
func script(lines ...string) []Entry {
	entries := []Entry{{Action: SignUp, User: "u", Name: "una", Copies: 3}}
	marks, now, clockError := 0, time.Duration(0), time.Duration(0)
	for i, line := range lines {
		line, dropped := strings.CutSuffix(line, " dropped")
		line, byOther := strings.CutSuffix(line, " by")
		words := strings.Fields(line)
		e := Entry{Action: Action(words[0]), User: "u", Begun: marks, Copies: int(words[len(words)-1][0] - '0')}
		if e.At, e.Sent, e.Dropped, e.ClockError = now, now, dropped, clockError; byOther {
			e.By = words[1]
		}
		switch e.Action {
		case "later":
			now += 3 * time.Second
			continue
		case "wrong-clock":
			clockError = time.Minute
			continue
		case Settled:
			marks++
		case DiskLost:
			e.Copies = 0
			marks++
		case Follow, Unfollow, Request, Like, Unlike:
			e.Other = words[1]
		case Edit:
			e.Post, e.Text = words[1], "edit "+string(rune('1'+i))
		case Post:
			e.Post, e.Text = words[1], "new"
		default:
			e.Post = words[1]
		}
		entries = append(entries, e)
	}
	return entries
}

func TestPostExpectationFollowsAcknowledgements(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		journal               string
		exists, gone, excused bool
		versions              string
	}{
		{"post p 2", true, false, false, "new"},
		{"post p 2; delete p 2", false, true, false, "new"},
		{"post p 2; delete p 0", true, true, false, "new"},
		{"post p 2; delete p 0; delete p 2", false, true, false, "new"},
		{"post p 2; edit p 2", true, false, false, "edit 2"},
		{"post p 2; edit p 0", true, false, false, "new,edit 2"},
		{"post p 2; edit p 0; edit p 2", true, false, false, "edit 3,edit 2"},
		{"post p 2; edit p 0; later; edit p 2", true, false, false, "edit 4"},
		{"post p 2; edit p 0; settled 3; edit p 2", true, false, false, "edit 4"},
		{"post p 1; disk-lost", true, true, true, "new"},
		{"post p 2; disk-lost", true, false, false, "new"},
		{"post p 2; disk-lost; disk-lost", true, true, true, "new"},
		{"post p 1; settled 3; disk-lost", true, false, false, "new"},
		{"post p 1; settled 2; disk-lost; disk-lost", true, true, true, "new"},
		{"disk-lost; post p 1", true, false, false, "new"},
		{"post p 2; delete p 1; disk-lost", true, true, true, "new"},
		{"post p 3; edit p 1; disk-lost", true, false, true, "edit 2,new"},
	} {
		x := Expect(script(strings.Split(c.journal, "; ")...))
		f := x.Users["u"].Posts["p"]
		if f.Exists != c.exists || f.Gone != c.gone || f.Excused != c.excused || strings.Join(f.Versions, ",") != c.versions {
			t.Errorf("%s: %+v", c.journal, *f)
		}
		if (x.Excused > 0) != c.excused {
			t.Errorf("%s: %d excused", c.journal, x.Excused)
		}
	}
}

func TestFollowExpectationFollowsLastAcknowledgedAction(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		journal      string
		exists, gone bool
	}{
		{"follow o 2", true, false},
		{"follow o 0", true, true},
		{"follow o 2; unfollow o 2", false, true},
		{"follow o 2; unfollow o 0", true, true},
		{"unfollow o 0; follow o 2", true, true},
		{"follow o 0; unfollow o 2", true, true},
		{"follow o 0; later; unfollow o 2", false, true},
		{"unfollow o 0; later; follow o 2", true, false},
		{"follow o 0 dropped; later; unfollow o 2", true, true},
		{"follow o 0 dropped; later; later; unfollow o 2", false, true},
		{"wrong-clock; follow o 0; later; unfollow o 2", true, true},
		{"wrong-clock; follow o 2; unfollow o 2", false, true},
		{"follow o 2; unfollow o 2 by", true, true},
		{"follow o 2; later; unfollow o 2 by", false, true},
		{"request o 2", true, true},
		{"request o 2; later; follow o 2 by", true, false},
		{"follow o 0; settled 3; unfollow o 2", false, true},
		{"follow o 2; unfollow o 1; disk-lost", true, true},
		{"follow o 1; disk-lost", true, true},
		{"follow o 1; disk-lost; follow o 2", true, false},
		{"follow o 2; disk-lost; unfollow o 2", false, true},
	} {
		f := Expect(script(strings.Split(c.journal, "; ")...)).Users["u"].Follows["o"]
		if f.Exists != c.exists || f.Gone != c.gone {
			t.Errorf("%s: %+v", c.journal, *f)
		}
	}
}

// answer returns the answers of a node that lists the given posts, written as "id=text".
func answer(node int, posts ...string) Answers {
	a := Answers{Node: node, User: "u", Known: true, HomeComplete: true, Posts: map[string]string{}, Follows: map[string]bool{}, Read: map[string]bool{}}
	for _, p := range posts {
		id, text, _ := strings.Cut(p, "=")
		a.Posts[id], a.Home = text, append(a.Home, id)
	}
	return a
}

func TestVerdictReportsEveryKindOfViolation(t *testing.T) {
	t.Parallel()
	follows := answer(1)
	follows.Follows["o"] = true
	home := answer(1)
	home.Home = []string{"p"}
	stuck := answer(1, "p=new")
	stuck.Stuck = "503"
	late := answer(1, "p=new")
	late.Home = nil
	unread := answer(1, "p=new")
	unread.Read["p"] = false
	renamed := answer(1, "q=new")
	renamed.Read["p"] = false
	unliked := answer(1, "p=new")
	unliked.Likes = map[string][]string{"p": nil}
	leftover := answer(1)
	leftover.LeftoverSounds = map[string]bool{"p": true}
	for _, c := range []struct {
		journal string
		answers []Answers
		want    []string
	}{
		{"post p 2", []Answers{answer(1, "p=new"), answer(2, "p=new")}, nil},
		{"post p 2", []Answers{answer(1)}, []string{Lost}},
		{"post p 1; disk-lost", []Answers{answer(1, "q=new")}, nil},
		{"post p 1; disk-lost", []Answers{answer(1, "p=new", "q=new")}, []string{Twice}},
		{"post p 2", []Answers{answer(1, "q=new")}, nil},
		{"post p 2", []Answers{renamed}, []string{Diverged}},
		{"post p 2; delete p 2", []Answers{answer(1, "q=new")}, []string{Resurrected, Twice}},
		{"post p 2; like p 2", []Answers{unliked}, []string{Late}},
		{"post p 2; like p 0", []Answers{unliked}, nil},
		{"post p 2; like p 2; unlike p 2", []Answers{unliked}, nil},
		{"post p 2; edit p 2", []Answers{answer(1, "p=new")}, []string{Lost}},
		{"post p 2; delete p 2", []Answers{answer(1)}, nil},
		{"post p 2; delete p 2", []Answers{answer(1, "p=new")}, []string{Resurrected}},
		{"post p 2; delete p 2", []Answers{home}, []string{Resurrected}},
		{"post p 2; delete p 2", []Answers{leftover}, []string{Resurrected}},
		{"post p 1; disk-lost", []Answers{leftover}, nil},
		{"post p 2; delete p 0", []Answers{answer(1, "p=new"), answer(2)}, []string{Diverged}},
		{"post p 2; delete p 0", []Answers{answer(1), answer(2)}, nil},
		{"post p 1; disk-lost", []Answers{answer(1), answer(2)}, nil},
		{"follow o 2", []Answers{follows}, nil},
		{"follow o 2", []Answers{answer(1)}, []string{Lost}},
		{"follow o 2; unfollow o 2", []Answers{follows}, []string{Resurrected}},
		{"follow p 2; unfollow p 2", []Answers{follows}, []string{Unexpected}},
		{"post p 2", []Answers{answer(1, "p=new", "q=what")}, []string{Unexpected}},
		{"post p 2", []Answers{answer(1, "p=new", "q=new")}, []string{Twice}},
		{"post p 2", []Answers{{Node: 1, User: "u"}}, []string{Lost}},
		{"post p 2", []Answers{stuck}, []string{Stuck}},
		{"post p 2; edit p 1; disk-lost", []Answers{stuck}, nil},
		{"post p 2", []Answers{unread}, []string{Diverged}},
		{"post p 2", []Answers{late}, []string{Late}},
		{"post p 1; disk-lost", []Answers{late}, nil},
	} {
		v := Judge(Expect(script(strings.Split(c.journal, "; ")...)), c.answers)
		var got []string
		for _, f := range v.Faults {
			got = append(got, f.Kind)
		}
		if got = slices.Compact(got); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", c.journal, v.Faults, c.want)
		}
	}
}

func TestPostOfUnknownOutcomeIsPermitted(t *testing.T) {
	t.Parallel()
	journal := append(script("post p 2"), Entry{Action: Post, User: "u", Text: "maybe"})
	for _, a := range []Answers{answer(1, "p=new", "q=maybe"), answer(1, "p=new")} {
		if v := Judge(Expect(journal), []Answers{a}); len(v.Faults) > 0 {
			t.Errorf("%v", v.Faults)
		}
	}
}

func TestTwoUnansweredAttemptsWithOneKeyAreAFault(t *testing.T) {
	t.Parallel()
	journal := append(script(), Entry{Action: Post, User: "u", Text: "new"})
	v := Judge(Expect(journal), []Answers{answer(1, "p=new", "q=new")})
	if len(v.Faults) != 1 || v.Faults[0].Kind != Twice {
		t.Errorf("%v", v.Faults)
	}
}

func TestPermittedLossIsCountedOnceButNotAFault(t *testing.T) {
	t.Parallel()
	x := Expect(script("post p 1", "disk-lost", "post q 2"))
	v := Judge(x, []Answers{answer(1, "q=new"), answer(2, "q=new")})
	if len(v.Faults) != 0 || v.ExcusedLost != 1 || x.Excused != 1 {
		t.Errorf("%+v of %d excused", v, x.Excused)
	}
}

func TestHomeTimelineMustHaveFollowedUsersPosts(t *testing.T) {
	t.Parallel()
	other := []Entry{{Action: SignUp, User: "o", Name: "otto", Copies: 3}, {Action: Post, User: "o", Post: "p", Text: "new", Copies: 2}}
	for _, c := range []struct {
		journal string
		follows bool
		home    []string
		late    bool
	}{
		{"follow o 2", true, []string{"p"}, false},
		{"follow o 2", true, nil, true},
		{"follow o 0", false, nil, false},
		{"follow o 0", true, []string{"p"}, false},
		{"follow o 2; unfollow o 2", false, nil, false},
		{"follow o 2; unfollow o 2", false, []string{"p"}, true},
	} {
		a := answer(1)
		a.Home, a.Follows["o"] = c.home, c.follows
		if !c.follows {
			delete(a.Follows, "o")
		}
		v := Judge(Expect(append(script(strings.Split(c.journal, "; ")...), other...)), []Answers{a})
		if (len(v.Faults) == 1 && v.Faults[0].Kind == Late) != c.late || len(v.Faults) > 1 {
			t.Errorf("%s, home %v: %v", c.journal, c.home, v.Faults)
		}
	}
}
