package content_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/testenv"
)

// isolate cuts one node off, and no other.
func (a attempts) isolate(i int) {
	a.Net.Heal()
	a.Net.Partition([]p2p.NodeID{a.Nodes[i].Name}, []p2p.NodeID{a.Nodes[(i+1)%3].Name, a.Nodes[(i+2)%3].Name})
	a.Settle()
}

// missMerge stores two attempts, and has all nodes but node 0 merge them. That one is cut off, and knows only the
// first. before is called with that ID while the nodes 0 and 1 have it, and early when node 0 is alone but the merge is
// still to come.
func (a attempts) missMerge(body string, before, early func(first string)) (first, second string) {
	a.Settle()
	a.isolate(2)
	first = a.attempt(0, body)
	before(first)
	a.Settle()
	second = a.attempt(2, body)
	a.Net.Partition([]p2p.NodeID{a.Nodes[0].Name}, []p2p.NodeID{a.Nodes[1].Name})
	a.Settle()
	early(first)
	a.isolate(0)
	a.Equal(second, a.read(1, first).ID)
	return first, second
}

func nothing(string) {}

func (a attempts) upload() (file struct{ ID, URL string }) {
	picture := testenv.Must(os.ReadFile("media/pictures/testdata/moving.gif"))
	a.Succeeds(json.Unmarshal(a.Transfer(http.StatusCreated, 0, a.ada, "POST", "/v1/media", picture).Body.Bytes(), &file))
	return file
}

func TestWhatIsDoneToAnAttemptOnANodeThatHasNotHeardOfTheMergeIsKept(t *testing.T) {
	withAttempts(t, func(a attempts) {
		old, added := a.upload(), a.upload()
		first, second := a.missMerge(fmt.Sprintf(`{"text":"old","media":[%q]}`, old.ID), nothing, nothing)
		edit := fmt.Sprintf(`{"text":"new #tag","content_warning":"spoiler","language":"fr","media":[%q]}`, added.ID)
		a.send(http.StatusOK, 0, a.ada, "PATCH /v1/posts/"+first, "", edit)
		a.send(http.StatusNoContent, 0, a.ada, "PUT /v1/posts/"+first+"/pin", "", "")
		a.send(http.StatusNoContent, 0, a.ada, "PUT /v1/posts/"+first+"/reply-policy", "", `{"reply_policy":"mentioned"}`)
		a.send(http.StatusNoContent, 0, a.bob, "PUT /v1/posts/"+first+"/like", "", "")
		a.Heal()
		for i := range a.Nodes {
			p := a.read(i, first)
			a.Equal(second+" new #tag spoiler fr mentioned", p.ID, p.Text, p.ContentWarning, p.Language, p.ReplyPolicy)
			a.Equal("1 "+added.ID, len(p.Media), p.Media[0].ID)
			a.Transfer(http.StatusOK, i, a.bob, "GET", added.URL, nil)
			a.Transfer(http.StatusNotFound, i, a.bob, "GET", old.URL, nil)
			a.Reads(i, a.bob, "/v1/users/@ada/pins", "new #tag")
			a.Reads(i, a.bob, "/v1/timelines/tags/tag", "new #tag")
			a.Reads(i, a.bob, "/v1/posts/"+first+"/history", "new #tag", "old")
			a.Counts(i, a.bob, second, social.PostCounts{Likes: 1})
		}
	})
}

func TestOfTheChangesToBothAttemptsTheLaterWinsInEachField(t *testing.T) {
	withAttempts(t, func(a attempts) {
		edit := func(node int, body string) func(id string) {
			return func(id string) { a.send(http.StatusOK, node, a.ada, "PATCH /v1/posts/"+id, "", body) }
		}
		first, second := a.missMerge(`{"text":"0"}`,
			edit(0, `{"text":"1","content_warning":"1"}`), edit(0, `{"text":"2","content_warning":"2"}`))
		edit(1, `{"text":"3"}`)(second)
		a.Heal()
		p := a.read(2, first)
		a.Equal("3 2", p.Text, p.ContentWarning)
	})
}

func TestAMergeDoesNotUndoALaterEditThatItHasNotSeen(t *testing.T) {
	withAttempts(t, func(a attempts) {
		a.Settle()
		a.isolate(0)
		first := a.attempt(0, `{"text":"0"}`)
		a.send(http.StatusOK, 0, a.ada, "PATCH /v1/posts/"+first, "", `{"text":"1"}`)
		time.Sleep(time.Second)
		second := a.attempt(1, `{"text":"0"}`)
		a.Settle()
		a.Net.Partition([]p2p.NodeID{a.Nodes[1].Name}, []p2p.NodeID{a.Nodes[2].Name})
		a.Settle()
		a.send(http.StatusOK, 2, a.ada, "PATCH /v1/posts/"+second, "", `{"text":"2"}`)
		a.isolate(2)
		a.Equal("1", a.read(1, first).Text)
		a.Heal()
		for i := range a.Nodes {
			a.Equal("2", a.read(i, first).Text)
		}
	})
}

// switches sends bob's request for each thing that he can switch on or off for a post, and lets a moment pass.
func (a attempts) switches(node int, method, id string) {
	for _, action := range []string{"/like", "/repost", "/bookmark", "/mute"} {
		a.send(http.StatusNoContent, node, a.bob, method+" /v1/posts/"+id+action, "", "")
	}
	time.Sleep(time.Second)
}

// areSwitched checks on all nodes whether those are on.
func (a attempts) areSwitched(id string, on bool) {
	a.T.Helper()
	want := social.PostCounts{}
	if on {
		want = social.PostCounts{Likes: 1, Reposts: 1}
	}
	for i := range a.Nodes {
		a.Counts(i, a.bob, id, want)
		v := a.read(i, id).Viewer
		a.Equal(fmt.Sprint(on, on, on, on), v.Liked, v.Reposted, v.Bookmarked, v.Muted)
		a.Equal(fmt.Sprint(want.Reposts), len(a.AppSees(i, a.bob, "/api/v1/accounts/"+a.bob.ID+"/statuses")))
	}
}

// Each order has the attempt and the method of its requests, which go to the side of a split that has that attempt.
func TestTheLastSwitchOnEitherAttemptWins(t *testing.T) {
	for _, order := range []string{
		"0 PUT,1 PUT,0 DELETE", "0 PUT,1 PUT,1 DELETE", "1 PUT,0 DELETE", "0 PUT,1 DELETE",
		"0 DELETE,1 PUT", "1 DELETE,0 PUT", "0 PUT,1 PUT,0 DELETE,1 PUT", "0 PUT,1 PUT,1 DELETE,0 PUT",
	} {
		t.Run(order, func(t *testing.T) {
			withAttempts(t, func(a attempts) {
				first, second, heal := a.twice(`{"text":"once"}`)
				for request := range strings.SplitSeq(order, ",") {
					side := int(request[0] - '0')
					a.switches(side, request[2:], []string{first, second}[side])
				}
				heal()
				a.Settle()
				a.areSwitched(second, strings.HasSuffix(order, "PUT"))
			})
		})
	}
}

func TestARepeatOnANodeThatHasNotHeardOfTheMergeWinsOverAnEarlierRemoval(t *testing.T) {
	withAttempts(t, func(a attempts) {
		first, second := a.missMerge(`{"text":"once"}`, func(id string) { a.switches(0, "PUT", id) }, nothing)
		a.switches(1, "DELETE", second)
		a.Settle()
		a.switches(0, "PUT", first)
		a.Heal()
		a.Settle()
		a.areSwitched(second, true)
	})
}

func TestWhatIsUndoneOnANodeThatHasNotHeardOfTheMergeIsUndone(t *testing.T) {
	for _, doesAgain := range []bool{false, true} {
		t.Run(fmt.Sprint("done again: ", doesAgain), func(t *testing.T) {
			withAttempts(t, func(a attempts) {
				first, second := a.missMerge(`{"text":"once"}`, func(id string) { a.switches(0, "PUT", id) }, nothing)
				a.Counts(1, nil, second, social.PostCounts{Likes: 1, Reposts: 1})
				if a.switches(0, "DELETE", first); doesAgain {
					a.switches(0, "PUT", first)
				}
				a.Heal()
				a.areSwitched(second, doesAgain)
			})
		})
	}
}

func TestTheIDOfAnAttemptUndoesALikeOfAPostThatIsHiddenNow(t *testing.T) {
	withAttempts(t, func(a attempts) {
		first, second, heal := a.twice(`{"text":"once"}`)
		actions := []string{"/like", "/repost", "/bookmark"}
		for _, action := range actions {
			a.send(http.StatusNoContent, 0, a.bob, "PUT /v1/posts/"+first+action, "", "")
		}
		heal()
		a.Settle()
		block := "/v1/users/me/blocks/" + a.bob.ID
		a.send(http.StatusNoContent, 1, a.ada, "PUT "+block, "", "")
		for _, action := range actions {
			a.send(http.StatusNotFound, 1, a.bob, "DELETE /v1/posts/"+first+action, "", "")
		}
		a.send(http.StatusNoContent, 1, a.ada, "DELETE "+block, "", "")
		a.Settle()
		v := a.read(1, second).Viewer
		a.Equal("false false false", v.Liked, v.Reposted, v.Bookmarked)
	})
}

func TestTheRowOfAKeyKeepsOnlyCurrentChangesAndNoneOfADeletedPost(t *testing.T) {
	withAttempts(t, func(a attempts) {
		id := a.attempt(0, `{"text":"first"}`)
		has := func() (births int, text string) {
			a.Settle()
			row := testenv.Must(a.Nodes[1].Store().GetMany(a.T.Context(), []store.Key{schema.Idempotency(a.ada.ID, "k")}))[0]
			for _, f := range row.Fields {
				text += string(f.Value)
			}
			return len(row.Births), text
		}
		for i := range 10 {
			a.send(http.StatusOK, 0, a.ada, "PATCH /v1/posts/"+id, "", fmt.Sprintf(`{"text":"secret %d"}`, i))
			a.send(http.StatusNoContent, 0, a.ada, []string{"PUT", "DELETE"}[i%2]+" /v1/posts/"+id+"/pin", "", "")
		}
		births, text := has()
		a.Equal("3 1", births, strings.Count(text, "secret"))
		a.Equal(id, a.attempt(2, `{"text":"first"}`))
		a.send(http.StatusNoContent, 0, a.ada, "DELETE /v1/posts/"+id, "", "")
		births, text = has()
		a.Equal("2 0", births, strings.Count(text, "secret"))
	})
}
