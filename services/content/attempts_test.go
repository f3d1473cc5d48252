package content_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// attempts is a cluster of three in which ada posts. Requests go without a session, and are content with one copy.
type attempts struct {
	*simcluster.Simulation
	ada, bob, cyd *simcluster.Account
}

func withAttempts(t *testing.T, test func(attempts)) {
	t.Helper()
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		test(attempts{s, s.SignUp(0, "ada"), s.SignUp(0, "bob"), s.SignUp(0, "cyd")})
	})
}

// send makes a request with an Idempotency-Key, which may be empty, and returns the ID in the response.
func (a attempts) send(want, node int, who *simcluster.Account, request, key, body string) string {
	a.T.Helper()
	method, path, _ := strings.Cut(request, " ")
	header := []string{"Content-Type", "application/json", "Idempotency-Key", key}
	var made struct{ ID string }
	reply := a.Transfer(want, node, who, method, path+"?durability=1", []byte(body), header...)
	_ = json.Unmarshal(reply.Body.Bytes(), &made) // not every response has a body
	return made.ID
}

func (a attempts) attempt(node int, body string) string {
	a.T.Helper()
	return a.send(http.StatusCreated, node, a.ada, "POST /v1/posts", "k", body)
}

// read returns a post as bob sees it.
func (a attempts) read(node int, id string) (p social.Post) {
	a.T.Helper()
	a.Expect(http.StatusOK, node, a.bob, "GET", "/v1/posts/"+id, nil, &p)
	return p
}

// lose stores an attempt on node 0 alone, which then crashes.
func (a attempts) lose(body string) string {
	a.Split()
	id := a.attempt(0, body)
	a.Crash(0)
	a.Net.Heal()
	a.Settle()
	return id
}

// neverHas restarts node 0, and checks that no other node has a post at any moment.
func (a attempts) neverHas(id string) {
	a.T.Helper()
	a.Start(0)
	for range 3000 {
		for _, n := range a.Nodes[1:] {
			if testenv.Must(n.Store().GetMany(a.T.Context(), []store.Key{schema.Post(id)}))[0].Exists() {
				a.T.Fatalf("%s has the post %s", n.Name, id)
			}
		}
		time.Sleep(time.Millisecond)
	}
	a.Converge()
	a.Settle()
}

func TestAnAttemptThatReturnsAfterTheDeletionIsNeverSeen(t *testing.T) {
	for _, away := range []time.Duration{0, 6 * 7 * 24 * time.Hour} {
		t.Run(fmt.Sprint("after ", away), func(t *testing.T) {
			withAttempts(t, func(a attempts) {
				const body = `{"text":"regretted, @bob #tag"}`
				lost := a.lose(body)
				a.send(http.StatusNoContent, 1, a.ada, "DELETE /v1/posts/"+a.attempt(1, body), "", "")
				if away > 0 {
					a.SkipTime(away)
					a.ada, _ = a.LogIn(1, "ada", simcluster.Password)
					a.bob, _ = a.LogIn(1, "bob", simcluster.Password)
					for i := range 200 { // these remove expired keys
						id := a.send(http.StatusCreated, 1, a.ada, "POST /v1/posts", fmt.Sprint(i), `{"text":"other"}`)
						a.send(http.StatusNoContent, 1, a.ada, "DELETE /v1/posts/"+id, "", "")
					}
				}
				a.Settle()
				stream := a.Listen(1, a.bob, "public,notifications", "")
				defer stream.Stop()
				a.neverHas(lost)
				for i := range a.Nodes {
					a.Expect(http.StatusNotFound, i, a.bob, "GET", "/v1/posts/"+lost, nil, nil)
					a.Reads(i, a.bob, "/v1/users/@ada/posts")
					a.Reads(i, a.bob, "/v1/timelines/tags/tag")
					a.Equal("[]", a.AppSees(i, a.bob, "/api/v1/notifications"))
				}
				a.Equal("[]", stream.Received())
			})
		})
	}
}

func TestUsingAKeyAgainDoesNotHideAnAttemptOfItsEarlierPost(t *testing.T) {
	for _, isDeletedFirst := range []bool{true, false} {
		t.Run(fmt.Sprint("deleted first: ", isDeletedFirst), func(t *testing.T) {
			withAttempts(t, func(a attempts) {
				remove := func(id string) { a.send(http.StatusNoContent, 1, a.ada, "DELETE /v1/posts/"+id, "", "") }
				later := func(text string) string {
					a.SkipTime(schema.KeyLife + time.Hour)
					return a.attempt(1, fmt.Sprintf(`{"text":%q}`, text))
				}
				lost := a.lose(`{"text":"regretted"}`)
				first := a.attempt(1, `{"text":"regretted"}`)
				if isDeletedFirst {
					remove(first)
				}
				second, third := later("second"), later("third")
				if !isDeletedFirst {
					remove(first)
				}
				remove(second)
				a.Equal(third, a.attempt(1, `{"text":"third"}`))
				a.neverHas(lost)
				for i := range a.Nodes {
					a.Reads(i, a.bob, "/v1/users/@ada/posts", "third")
				}
			})
		})
	}
}

func TestAnAttemptThatReturnsAfterAnEditDoesNotShowTheOldText(t *testing.T) {
	withAttempts(t, func(a attempts) {
		lost := a.lose(`{"text":"old"}`)
		id := a.attempt(1, `{"text":"old"}`)
		a.send(http.StatusOK, 1, a.ada, "PATCH /v1/posts/"+id, "", `{"text":"new"}`)
		a.neverHas(lost)
		for i := range a.Nodes {
			a.Reads(i, a.bob, "/v1/users/@ada/posts", "new")
			a.Equal(id, a.read(i, lost).ID)
		}
	})
}

func TestTheAttemptsOfBothSidesOfASplitBecomeOnePostWithAllThatWasDoneToThem(t *testing.T) {
	withAttempts(t, func(a attempts) {
		file := a.upload()
		first, second, heal := a.twice(fmt.Sprintf(`{"text":"once","media":[%q]}`, file.ID))
		for node, id := range []string{first, second} {
			fan := []*simcluster.Account{a.bob, a.cyd}[node]
			a.send(http.StatusNoContent, node, fan, "PUT /v1/posts/"+id+"/like", "", "")
			a.send(http.StatusNoContent, node, fan, "PUT /v1/posts/"+id+"/repost", "", "")
			a.send(http.StatusNoContent, node, a.ada, "PUT /v1/posts/"+id+"/repost", "", "")
			a.send(http.StatusCreated, node, fan, "POST /v1/posts", "", fmt.Sprintf(`{"text":"re %d","reply_to":%q}`, node, id))
		}
		a.send(http.StatusNoContent, 0, a.bob, "PUT /v1/posts/"+first+"/bookmark", "", "")
		a.send(http.StatusCreated, 0, a.bob, "POST /v1/posts", "", fmt.Sprintf(`{"text":"look","quote":%q}`, first))
		a.send(http.StatusOK, 0, a.ada, "PATCH /v1/posts/"+first, "", `{"text":"edited #tag"}`)
		a.send(http.StatusNoContent, 0, a.ada, "PUT /v1/posts/"+first+"/pin", "", "")
		heal()
		a.Settle()

		for i := range a.Nodes {
			a.Counts(i, a.bob, first, social.PostCounts{Likes: 2, Reposts: 3, Replies: 2, Quotes: 1})
			p := a.read(i, first)
			a.Equal(second+" edited #tag true true true", p.ID, p.Text, p.Viewer.Liked, p.Viewer.Reposted, p.Viewer.Bookmarked)
			a.Reads(i, a.bob, "/v1/timelines/tags/tag", "edited #tag")
			a.Reads(i, a.bob, "/v1/users/@ada/pins", "edited #tag")
			a.Reads(i, a.bob, "/v1/posts?ids="+first+","+second, "edited #tag")
			a.Reads(i, a.bob, "/v1/posts/"+first+"/history", "edited #tag", "once")
			a.Equal("2", len(a.AppSees(i, a.bob, "/api/v1/accounts/"+a.ada.ID+"/statuses"))) // with her repost
			a.Equal("7", len(a.AppSees(i, a.ada, "/api/v1/notifications")))
			var thread social.Thread[social.Post]
			a.Expect(http.StatusOK, i, a.bob, "GET", "/v1/posts/"+first+"/thread", nil, &thread)
			a.Equal("2 "+second, len(thread.Descendants), thread.Descendants[0].ReplyTo)
			a.Transfer(http.StatusOK, i, a.bob, "GET", file.URL, nil)
		}

		a.send(http.StatusOK, 2, a.bob, "POST /api/v1/statuses/"+first+"/unfavourite", "", "")
		reply := fmt.Sprintf(`{"status":"re","in_reply_to_id":%q}`, first)
		a.send(http.StatusOK, 2, a.bob, "POST /api/v1/statuses", "", reply)
		a.send(http.StatusOK, 2, a.ada, "PATCH /v1/posts/"+first, "", `{"text":"again"}`)
		a.Counts(2, a.bob, second, social.PostCounts{Likes: 1, Reposts: 3, Replies: 3, Quotes: 1})
		a.Reads(2, a.bob, "/v1/posts?ids="+second, "again")
		a.send(http.StatusOK, 2, a.ada, "DELETE /api/v1/statuses/"+first, "", "")
		a.Settle()
		for _, id := range []string{first, second} {
			a.Expect(http.StatusNotFound, 0, a.bob, "GET", "/v1/posts/"+id, nil, nil)
		}
		a.Transfer(http.StatusNotFound, 0, a.bob, "GET", file.URL, nil)
		a.Eventually("the former ID is removed", func() error {
			if found := testenv.Must(a.Nodes[0].Store().Scan(t.Context(), schema.MergedInto(first))); len(found) > 0 {
				return fmt.Errorf("there is %v", found[0].Key)
			}
			return nil
		})
	})
}

// twice stores an attempt on each side of a split.
func (a attempts) twice(body string) (first, second string, heal func()) {
	heal = a.Split()
	first = a.attempt(0, body)
	time.Sleep(time.Second)
	return first, a.attempt(1, body), heal
}

func TestTheVotesInBothAttemptsOfAPollCount(t *testing.T) {
	withAttempts(t, func(a attempts) {
		end := time.Now().Add(time.Hour).Format(time.RFC3339)
		first, second, heal := a.twice(`{"text":"?","poll":{"options":["a","b"],"ends_at":"` + end + `"}}`)
		a.send(http.StatusNoContent, 0, a.bob, "PUT /v1/posts/"+first+"/vote", "", `{"choices":[1]}`)
		a.send(http.StatusNoContent, 1, a.cyd, "PUT /v1/posts/"+second+"/vote", "", `{"choices":[0]}`)
		heal()
		for i := range a.Nodes {
			poll := a.read(i, first).Poll
			a.Equal("2 1 1 [1]", poll.Voters, poll.Options[0].Votes, poll.Options[1].Votes, poll.Choices)
		}
	})
}

func TestWhatIsMovedFromAnAttemptDoesNotNotifyAgain(t *testing.T) {
	withAttempts(t, func(a attempts) {
		a.AllowOneCopy()
		heal := a.Split()
		first := a.attempt(1, `{"text":"once"}`)
		time.Sleep(time.Second)
		second := a.attempt(0, `{"text":"once"}`)
		a.send(http.StatusNoContent, 1, a.bob, "PUT /v1/posts/"+first+"/like", "", "")
		a.repost(1, first, "public")
		a.send(http.StatusCreated, 1, a.bob, "POST /v1/posts", "", fmt.Sprintf(`{"text":"re","reply_to":%q}`, first))
		a.send(http.StatusCreated, 1, a.bob, "POST /v1/posts", "", fmt.Sprintf(`{"text":"look","quote":%q}`, first))
		a.Settle()
		before := a.AppSees(1, a.ada, "/api/v1/notifications")
		a.Equal("4", len(before))
		a.send(http.StatusNoContent, 1, a.ada, "POST /v1/notifications/read", "", fmt.Sprintf(`{"up_to":%q}`, before[0]))
		stream := a.Listen(1, a.ada, "notifications", "")
		defer stream.Stop()
		heal()
		for i := range a.Nodes {
			var unread struct{ Count int }
			a.Expect(http.StatusOK, i, a.ada, "GET", "/v1/notifications/unread", nil, &unread)
			a.Equal(fmt.Sprint(before, " 0"), a.AppSees(i, a.ada, "/api/v1/notifications"), unread.Count)
		}
		a.Equal("[]", stream.Received())
		a.send(http.StatusNoContent, 2, a.bob, "DELETE /v1/posts/"+second+"/like", "", "")
		a.Settle()
		a.Equal("3", len(a.AppSees(2, a.ada, "/api/v1/notifications")))
	})
}

func TestAMuteOfEitherAttemptCoversTheThreadsOfBoth(t *testing.T) {
	for muted := range 2 {
		t.Run(fmt.Sprint("attempt ", muted), func(t *testing.T) {
			withAttempts(t, func(a attempts) {
				first, second, heal := a.twice(`{"text":"once"}`)
				ids := []string{first, second}
				a.send(http.StatusNoContent, muted, a.bob, "PUT /v1/posts/"+ids[muted]+"/mute", "", "")
				for node, id := range []string{first, second} {
					reply := fmt.Sprintf(`{"text":"re","reply_to":%q}`, id)
					ids = append(ids, a.send(http.StatusCreated, node, a.cyd, "POST /v1/posts", "", reply))
				}
				heal()
				for _, id := range ids {
					a.Equal("true", a.read(2, id).Viewer.Muted)
				}
				a.send(http.StatusNoContent, 2, a.bob, "DELETE /v1/posts/"+ids[3-muted]+"/mute", "", "")
				a.Settle()
				for _, id := range ids {
					a.Equal("false", a.read(2, id).Viewer.Muted)
				}
			})
		})
	}
}

func TestAFilterOfAnAttemptCoversThePostThatStays(t *testing.T) {
	withAttempts(t, func(a attempts) {
		first, _, heal := a.twice(`{"text":"once"}`)
		filter := fmt.Sprintf(`{"title":"no","contexts":["account"],"action":"hide","posts":[{"post":%q}]}`, first)
		a.send(http.StatusCreated, 0, a.bob, "POST /v1/filters", "", filter)
		heal()
		a.Reads(2, a.cyd, "/v1/users/@ada/posts", "once")
		a.Reads(2, a.bob, "/v1/users/@ada/posts")
	})
}

func TestAHiddenAttemptOfAReplyStaysHidden(t *testing.T) {
	withAttempts(t, func(a attempts) {
		parent := a.Publish(0, a.bob, "hello", "", social.Public)
		first, second, heal := a.twice(fmt.Sprintf(`{"text":"rude","reply_to":%q}`, parent))
		a.send(http.StatusNoContent, 0, a.bob, "PUT /v1/posts/"+first+"/hidden", "", "")
		heal()
		a.Reads(2, a.cyd, "/v1/posts/"+parent+"/thread")
		a.send(http.StatusNoContent, 2, a.bob, "DELETE /v1/posts/"+second+"/hidden", "", "")
		a.Reads(2, a.cyd, "/v1/posts/"+parent+"/thread", "rude")
	})
}

func TestAReplyThatIsShownAgainUnderItsOtherIDIsNotHidden(t *testing.T) {
	withAttempts(t, func(a attempts) {
		parent := a.send(http.StatusCreated, 0, a.bob, "POST /v1/posts", "", `{"text":"parent"}`)
		first, second, heal := a.twice(fmt.Sprintf(`{"text":"once","reply_to":%q}`, parent))
		a.send(http.StatusNoContent, 0, a.bob, "PUT /v1/posts/"+first+"/hidden", "", "")
		time.Sleep(time.Second)
		a.send(http.StatusNoContent, 1, a.bob, "DELETE /v1/posts/"+second+"/hidden", "", "")
		heal()
		a.Reads(2, a.cyd, "/v1/posts/"+parent+"/thread", "once")
	})
}

func TestWhatWasUndoneUnderTheOtherIDIsRemovedBeforeThatIsForgotten(t *testing.T) {
	withAttempts(t, func(a attempts) {
		parent := a.send(http.StatusCreated, 0, a.bob, "POST /v1/posts", "", `{"text":"parent"}`)
		first, second, heal := a.twice(fmt.Sprintf(`{"text":"once","reply_to":%q}`, parent))
		thread := a.send(http.StatusCreated, 0, a.ada, "POST /v1/posts", "t", `{"text":"thread"}`)
		again := a.send(http.StatusCreated, 1, a.ada, "POST /v1/posts", "t", `{"text":"thread"}`)
		a.send(http.StatusNoContent, 0, a.bob, "PUT /v1/posts/"+first+"/hidden", "", "")
		a.send(http.StatusNoContent, 0, a.bob, "PUT /v1/posts/"+thread+"/mute", "", "")
		a.send(http.StatusNoContent, 1, a.cyd, "DELETE /v1/posts/"+again+"/mute", "", "")
		time.Sleep(time.Second)
		a.send(http.StatusNoContent, 1, a.bob, "DELETE /v1/posts/"+second+"/hidden", "", "")
		a.send(http.StatusNoContent, 1, a.bob, "DELETE /v1/posts/"+again+"/mute", "", "")
		a.send(http.StatusNoContent, 0, a.cyd, "PUT /v1/posts/"+thread+"/mute", "", "")
		heal()
		time.Sleep(15 * time.Minute) // until the first sweep
		isStored := func(k store.Key) bool {
			rows, err := a.Nodes[2].Store().GetMany(a.T.Context(), []store.Key{k})
			a.Succeeds(err)
			return rows[0].Exists()
		}
		a.Equal("false false true", isStored(schema.HiddenReply(a.bob.ID, first)),
			isStored(schema.MutedThread(a.bob.ID, thread)), isStored(schema.MutedThread(a.cyd.ID, thread)))
	})
}

func TestRepostsOfBothAttemptsBecomeOneThatBothIDsLeadTo(t *testing.T) {
	withAttempts(t, func(a attempts) {
		a.AllowOneCopy()
		first, second, heal := a.twice(`{"text":"once"}`)
		duplicate, stays := a.repost(0, first, "public"), a.repost(1, second, "public")
		heal()
		a.Equal(stays+" "+second, a.read(2, duplicate).ID, a.read(2, stays).RepostOf)
	})
}

func TestDeletingEitherAttemptDuringASplitDeletesBoth(t *testing.T) {
	for deleted := range 2 {
		t.Run(fmt.Sprint("attempt ", deleted), func(t *testing.T) {
			withAttempts(t, func(a attempts) {
				heal := a.Split()
				ids := []string{a.attempt(0, `{"text":"once"}`), a.attempt(1, `{"text":"once"}`)}
				a.send(http.StatusNoContent, deleted, a.ada, "DELETE /v1/posts/"+ids[deleted], "", "")
				heal()
				for i := range a.Nodes {
					a.Reads(i, a.bob, "/v1/users/@ada/posts")
				}
				a.send(http.StatusConflict, 2, a.ada, "POST /v1/posts", "k", `{"text":"once"}`)
			})
		})
	}
}

func TestAMessageThatBothSidesOfASplitAcceptStaysOnce(t *testing.T) {
	withAttempts(t, func(a attempts) {
		heal := a.Split()
		for node := range 2 {
			a.send(http.StatusAccepted, node, a.ada, "POST /v1/notifications", "k", `{"channel":"news","message":"once"}`)
		}
		heal()
		var page social.Page[social.ChannelMessage]
		a.Expect(http.StatusOK, 2, a.bob, "GET", "/v1/channels/news", nil, &page)
		a.Equal("1", len(page.Items))
	})
}

func TestWhatWasUndoneLaterOnTheOtherAttemptIsNotMoved(t *testing.T) {
	withAttempts(t, func(a attempts) {
		a.AllowOneCopy()
		first, second, heal := a.twice(`{"text":"once"}`)
		for _, action := range []string{"/like", "/repost", "/bookmark"} {
			a.Send(0, a.bob, "PUT", "/v1/posts/"+first+action, "")
			a.bob.Seen = ""
			time.Sleep(time.Second)
			a.send(http.StatusNoContent, 1, a.bob, "DELETE /v1/posts/"+second+action, "", "")
		}
		a.Counts(0, nil, first, social.PostCounts{Likes: 1, Reposts: 1})
		heal()
		a.Counts(2, a.bob, first, social.PostCounts{})
		a.Reads(2, a.bob, "/v1/bookmarks")
	})
}

func TestAWithdrawnScheduledPostDoesNotReturnWithAnAttemptWeeksLater(t *testing.T) {
	withAttempts(t, func(a attempts) {
		at := time.Now().Add(200 * 24 * time.Hour).UTC().Format(time.RFC3339)
		body := fmt.Sprintf(`{"status":"regretted","scheduled_at":%q}`, at)
		schedule := func(node int) string { return a.send(http.StatusOK, node, a.ada, "POST /api/v1/statuses", "k", body) }
		a.AllowOneCopy()
		a.Split()
		schedule(0)
		a.Crash(0)
		a.Net.Heal()
		a.Settle()
		withdrawn := schedule(1)
		a.send(http.StatusOK, 1, a.ada, "DELETE /api/v1/scheduled_statuses/"+withdrawn, "", "")
		a.SkipTime(6 * 7 * 24 * time.Hour)
		a.ada, _ = a.LogIn(1, "ada", simcluster.Password)
		for i := range 400 { // these remove expired keys
			a.send(http.StatusCreated, 1, a.ada, "POST /v1/posts", fmt.Sprint(i), `{"text":"other"}`)
		}
		again := schedule(1)
		a.Equal(again, schedule(2))
		a.Start(0)
		a.Converge()
		a.Settle()
		for i := range a.Nodes {
			a.Equal("["+again+"] false", a.AppSees(i, a.ada, "/api/v1/scheduled_statuses"), again == withdrawn)
		}
	})
}
