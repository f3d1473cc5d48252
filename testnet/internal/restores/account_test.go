package restores

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
)

// circle is ada, who has one of everything, and two members who are close to her.
type circle struct {
	*world
	ada, bob, cy member
	photo        social.Post // of ada
	list, theirs string      // of ada, and of bob
}

func (w *world) populate() *circle {
	c := &circle{world: w, ada: w.signUp("ada"), bob: w.signUp("bob"), cy: w.signUp("cy")}
	ctx, ada, bob, cy := w.ctx, c.ada, c.bob, c.cy
	must(ada.UpdateUser(ctx, client.Me, client.UserPatch{Bio: new("tea"), Data: new(client.Data(`{"cups":2}`))}))
	must(ada.SetAvatar(ctx, client.Me, picture(32)))
	must(cy.UpdateUser(ctx, client.Me, client.UserPatch{Locked: new(true)}))
	for _, m := range []member{ada, bob} {
		must(m.CreateWebhook(ctx, client.NewWebhook{URL: "https://hooks.example/" + m.id, Events: events}))
	}
	w.settle()
	w.do(ada.Follow(ctx, client.Me, bob.id), ada.Follow(ctx, client.Me, cy.id), bob.Follow(ctx, client.Me, ada.id), cy.Follow(ctx, client.Me, ada.id))
	must(ada.Befriend(ctx, client.Me, bob.id))
	w.settle()
	w.do(cy.ApproveFollower(ctx, ada.id), ada.BlockUser(ctx, client.Me, w.signUp("pest").id), ada.FollowTag(ctx, "tea"))
	must(bob.Befriend(ctx, client.Me, ada.id))

	c.photo = w.post(ada, client.NewPost{Text: "a photo", Media: []string{must(ada.Upload(ctx, picture(64), "grey")).ID}})
	must(ada.EditPost(ctx, c.photo.ID, client.PostPatch{Text: "a photo of #tea for @cy"}))
	poll := w.post(ada, client.NewPost{Text: "which?", Poll: &social.NewPoll{Options: []string{"green", "black"}, EndsAt: time.Now().Add(24 * time.Hour)}})
	w.post(ada, client.NewPost{Text: "for followers", Visibility: social.Followers})
	w.post(ada, client.NewPost{Text: "@bob psst", Visibility: social.Direct})
	w.post(bob, client.NewPost{Text: "@ada what?", Visibility: social.Direct})
	w.post(bob, client.NewPost{Text: "nice", ReplyTo: c.photo.ID})
	w.post(bob, client.NewPost{Text: "look", Quote: c.photo.ID})
	his := w.post(bob, client.NewPost{Text: "hello @ada"})
	w.post(ada, client.NewPost{Text: "hello", ReplyTo: his.ID})
	w.do(bob.Like(ctx, c.photo.ID), cy.Like(ctx, c.photo.ID), bob.Repost(ctx, c.photo.ID, ""), bob.Vote(ctx, poll.ID, 1),
		ada.Like(ctx, his.ID), ada.Repost(ctx, his.ID, ""), ada.Pin(ctx, c.photo.ID))
	c.list, c.theirs = must(ada.CreateList(ctx, client.NewList{Title: "close"})).ID, must(bob.CreateList(ctx, client.NewList{Title: "his"})).ID
	w.do(ada.AddToList(ctx, c.list, bob.id), bob.AddToList(ctx, c.theirs, ada.id))
	must(ada.SchedulePost(ctx, client.NewPost{Text: "tomorrow"}, time.Now().Add(24*time.Hour)))
	w.settle()
	return c
}

// shown returns what the three members are shown, by question.
func (c *circle) shown() map[string]string {
	all, ctx := map[string]string{}, c.ctx
	for name, m := range map[string]member{"ada": c.ada, "bob": c.bob, "cy": c.cy} {
		note := func(what string) func(any, error) {
			return func(v any, err error) { all[name+": "+what] = fmt.Sprint(string(must(json.Marshal(v))), err) }
		}
		note("profile")(m.Account(ctx, "@ada"))
		note("her posts")(m.UserPosts(ctx, c.ada.id, page))
		note("his posts")(m.UserPosts(ctx, c.bob.id, page))
		note("pins")(m.Pins(ctx, c.ada.id))
		note("home")(m.Home(ctx, page))
		note("hashtag")(m.Tagged(ctx, "tea", page))
		note("mentions")(m.Mentions(ctx, page))
		note("thread")(m.Thread(ctx, c.photo.ID, page))
		note("history")(m.PostHistory(ctx, c.photo.ID, page))
		note("followers")(m.Followers(ctx, client.Me, page))
		note("following")(m.Following(ctx, client.Me, page))
		note("friends")(m.Friends(ctx, client.Me, page))
		note("blocks")(m.Blocks(ctx, client.Me, page))
		note("followed hashtags")(m.FollowedTags(ctx))
		note("her list")(m.ListMembers(ctx, c.list, page))
		note("his list")(m.ListMembers(ctx, c.theirs, page))
		note("notifications")(m.Notifications(ctx, page, client.NotificationOptions{Ungrouped: true}))
		note("unread")(m.UnreadNotifications(ctx))
		note("conversations")(m.Conversations(ctx, page))
		note("scheduled")(m.Jobs(ctx, social.PostsQueue, social.JobWaiting, page))
		note("search")(len(must(m.SearchPosts(ctx, social.Search{Query: "photo"}, page)).Items), nil)
		u, _ := m.Account(ctx, c.ada.id)
		for what, url := range map[string]string{"photo": c.photo.Media[0].URL, "avatar": u.Avatar} {
			var file bytes.Buffer
			err := m.LoadMedia(ctx, url, &file)
			note(what)(file.Bytes(), err)
		}
	}
	return all
}

func (c *circle) showsAgain(before map[string]string) {
	c.t.Helper()
	for question, now := range c.shown() {
		if now != before[question] {
			c.t.Errorf("%s\n now:    %s\n before: %s", question, now, before[question])
		}
	}
}

func TestADeletedAccountComesBackAsItWasAndNobodyIsNotifiedAgain(t *testing.T) {
	simulate(t, func(w *world) {
		c := w.populate()
		before, backup, oldLogIn := c.shown(), w.backUp(), c.ada
		w.do(c.ada.DeleteUser(w.ctx, client.Me, password))
		sent := w.hooks.Load()
		done := w.restore(backup, "ada") // at once: it waits for the clean-up
		w.equal("ada true 6 2 2 0", done.Username, done.Deleted, done.Posts, done.Following, done.Followers, done.Requested)
		time.Sleep(time.Minute) // until other owners would have taken over any fan-out

		c.ada = w.logIn("ada")
		w.equal(oldLogIn.id, c.ada.id)
		c.showsAgain(before)
		w.equal("0", w.hooks.Load()-sent)
		_, err := oldLogIn.Home(w.ctx, page)
		w.equal("401", client.StatusOf(err)) // it may have been revoked since the backup

		w.equal("0", w.restore(backup, "ada").Rows)
		c.showsAgain(before)

		w.do(c.ada.DeleteUser(w.ctx, client.Me, password))
		w.settle()
		w.equal("[]", names(c.bob.Followers(w.ctx, client.Me, page)))
	})
}

func TestAnInterruptedRestoreOfAnAccountIsCompletedByRepeatingIt(t *testing.T) {
	simulate(t, func(w *world) {
		c := w.populate()
		before, backup := c.shown(), w.backUp()
		w.do(c.ada.DeleteUser(w.ctx, client.Me, password))
		w.settle()
		for allowed := 1; ; allowed++ { // each attempt gets one step further, and loses the last reply
			steps := 0
			w.After = func(_ int, r *http.Request, body string) (string, bool) {
				if strings.HasSuffix(r.URL.Path, "/account") {
					steps++
				}
				return body, steps == allowed
			}
			if _, err := w.operator(allowed%nodes+1).RestoreAccount(w.ctx, backup, client.AccountChoice{Account: "@ada"}); err == nil {
				break
			}
			if time.Sleep(3 * time.Second); allowed == 3 {
				w.Crash(4)
				w.settle()
				w.Start(4)
				w.settle()
			}
			if allowed > 20 {
				t.Fatal("it never finishes")
			}
		}
		w.After = nil
		w.settle()
		c.ada = w.logIn("ada")
		c.showsAgain(before)
	})
}

func TestWhatOthersHaveEndedSinceTheBackupStaysEnded(t *testing.T) {
	simulate(t, func(w *world) {
		c := w.populate()
		ctx, dan, eve, gone := w.ctx, w.signUp("dan"), w.signUp("eve"), w.signUp("gone")
		for _, m := range []member{dan, eve, gone} {
			w.do(m.Follow(ctx, client.Me, c.ada.id), c.ada.Follow(ctx, client.Me, m.id), m.Like(ctx, c.photo.ID))
		}
		his, rude := w.post(c.bob, client.NewPost{Text: "regretted", ReplyTo: c.photo.ID}), w.post(c.ada, client.NewPost{Text: "rude"})
		w.do(c.ada.Like(ctx, his.ID), c.ada.Repost(ctx, his.ID, ""))
		must(w.operator(1).SetRole(ctx, c.ada.id, social.RoleAdmin))
		backup := w.backUp()

		w.do(c.bob.Unfollow(ctx, client.Me, c.ada.id), c.bob.Unlike(ctx, c.photo.ID), c.bob.Unrepost(ctx, c.photo.ID), c.bob.DeletePost(ctx, his.ID),
			c.bob.RemoveFromList(ctx, c.theirs, c.ada.id), c.cy.RemoveFollower(ctx, c.ada.id), dan.BlockUser(ctx, client.Me, c.ada.id))
		must(w.operator(1).Moderate(ctx, social.NewAction{Action: social.ActRemove, Post: rude.ID, Reason: "rude"}))
		must(w.operator(1).SetRole(ctx, c.ada.id, social.RoleMember))
		w.settle()
		w.do(c.ada.DeleteUser(ctx, client.Me, password))
		w.settle()
		w.do(gone.DeleteUser(ctx, client.Me, password))
		for range 2 {
			w.notes(w.restore(backup, "ada"), `"following" were left out`, `"post" were left out`)
			ada := w.logIn("ada")
			w.equal("[cy eve] [bob eve]", names(ada.Followers(ctx, client.Me, page)), names(ada.Following(ctx, client.Me, page)))
			w.equal("[ada] [] []", names(dan.Blocks(ctx, client.Me, page)), names(c.bob.ListMembers(ctx, c.theirs, page)), names(c.cy.FollowRequests(ctx, page)))
			liked := texts(ada.Liked(ctx, page, client.SavedOptions{}))
			w.equal("{3 0 1 1} [hello @ada]", *must(c.bob.GetPost(ctx, c.photo.ID)).Counts, liked)
			_, err := ada.GetPost(ctx, rude.ID)
			isAdmin := must(ada.Account(ctx, client.Me)).Role == social.RoleAdmin
			w.equal("404 6 false", client.StatusOf(err), len(texts(ada.UserPosts(ctx, client.Me, page))), isAdmin)
		}
	})
}

func TestADamagedAccountGetsBackWhatIsMissingAndKeepsWhatIsNew(t *testing.T) {
	simulate(t, func(w *world) {
		c := w.populate()
		ctx, ada, backup := w.ctx, c.ada, w.backUp()
		w.do(ada.DeletePost(ctx, c.photo.ID), ada.DeleteList(ctx, c.list), ada.Unfollow(ctx, client.Me, c.bob.id), ada.Unfollow(ctx, client.Me, c.cy.id),
			c.bob.Unfollow(ctx, client.Me, ada.id))
		must(ada.UpdateUser(ctx, client.Me, client.UserPatch{Username: new("lovelace"), DisplayName: new("Ada L."), Bio: new("")}))
		must(ada.UpdateUser(ctx, client.Me, client.UserPatch{Data: new(client.Data)}))
		w.post(ada, client.NewPost{Text: "newer"})

		done := w.restore(backup, "ada")
		w.equal("lovelace false 1 1 0 1", done.Username, done.Deleted, done.Posts, done.Following, done.Followers, done.Requested)
		u := must(ada.Account(ctx, client.Me)) // she is still logged in
		w.equal(`{"cups":2}`, u.Data)
		w.equal("Ada L. tea newer", u.DisplayName, u.Bio, texts(ada.UserPosts(ctx, client.Me, page))[0])
		w.equal("{2 1 1 1} [bob]", *must(c.bob.GetPost(ctx, c.photo.ID)).Counts, names(ada.ListMembers(ctx, c.list, page)))
		w.do(c.bob.LoadMedia(ctx, c.photo.Media[0].URL, io.Discard))
		w.equal("[cy] [bob] [lovelace]", names(ada.Followers(ctx, client.Me, page)), names(ada.Following(ctx, client.Me, page)), names(c.cy.FollowRequests(ctx, page)))

		w.do(c.bob.Unlike(ctx, c.photo.ID))
		w.restore(backup, ada.id)
		w.equal("1", must(c.bob.GetPost(ctx, c.photo.ID)).Counts.Likes)
	})
}

func TestAnAccountIsRestoredOnlyWithAFreeNameAndWhileAllNodesAreUp(t *testing.T) {
	simulate(t, func(w *world) {
		ada, bob := w.signUp("ada"), w.signUp("bob")
		w.post(ada, client.NewPost{Text: "the first"})
		backup := w.backUp()
		w.do(ada.DeleteUser(w.ctx, client.Me, password))
		w.settle()
		refusal := func(r client.AccountChoice, want string) {
			t.Helper()
			if _, err := w.operator(1).RestoreAccount(w.ctx, backup, r); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%+v: got %v, want %q", r, err, want)
			}
		}
		refusal(client.AccountChoice{Account: "nobody"}, `has no member "nobody"`)
		refusal(client.AccountChoice{Account: "ada", Username: "bob"}, "@bob now belongs to another account")
		refusal(client.AccountChoice{Account: "ada", Username: "a b"}, "must be 1 to")
		w.Crash(5)
		w.settle()
		refusal(client.AccountChoice{Account: "ada", Username: "ada_1"}, "while all nodes are up")
		w.Start(5)
		w.settle()

		content := must(io.ReadAll(io.NewSectionReader(backup.(io.ReaderAt), 0, 1<<30)))
		var operators sync.WaitGroup
		for node := range 3 { // one of them finishes first, and the others may then have to start again
			operators.Go(func() {
				_, err := w.operator(node+1).RestoreAccount(w.ctx, bytes.NewReader(content), client.AccountChoice{Account: "ada", Username: "ada_1"})
				if err != nil && client.StatusOf(err) != http.StatusConflict {
					t.Error(err)
				}
			})
		}
		operators.Wait()
		w.settle()
		w.equal(ada.id+" "+ada.id, w.logIn("ada_1").id, must(bob.Account(w.ctx, "@ada")).ID)
		w.equal("[the first]", texts(bob.UserPosts(w.ctx, "@ada_1", page)))
	})
}

func TestARestoredAccountKeepsTheNamesThatItGotAfterTheBackup(t *testing.T) {
	simulate(t, func(w *world) {
		ada, bob := w.signUp("ada"), w.signUp("bob")
		backup := w.backUp()
		must(ada.UpdateUser(w.ctx, client.Me, client.UserPatch{Username: new("lovelace")}))
		w.do(ada.DeleteUser(w.ctx, client.Me, password))
		w.settle()
		w.equal("ada", w.restore(backup, "ada").Username)
		time.Sleep(2 * time.Minute) // longer than an abandoned claim lasts
		_, err := bob.UpdateUser(w.ctx, client.Me, client.UserPatch{Username: new("lovelace")})
		w.equal("409 "+ada.id, client.StatusOf(err), must(bob.Account(w.ctx, "@lovelace")).ID)
	})
}

func TestARestoreDoesNotUndoWhatModeratorsHaveRemovedSince(t *testing.T) {
	for _, isDeleted := range []bool{false, true} {
		t.Run(fmt.Sprint("deleted: ", isDeleted), func(t *testing.T) {
			simulate(t, func(w *world) {
				ada := w.signUp("ada")
				must(ada.UpdateUser(w.ctx, client.Me, client.UserPatch{Bio: new("a slur")}))
				must(ada.UpdateUser(w.ctx, client.Me, client.UserPatch{Data: new(client.Data(`{"a":"slur"}`))}))
				must(ada.SetAvatar(w.ctx, client.Me, picture(32)))
				channel := must(ada.CreateChannel(w.ctx, client.NewChannel{Title: "a slur"}))
				w.settle()
				backup := w.backUp()
				w.settle()
				for _, item := range []social.Item{{Profile: true}, {Channel: channel.Name}} {
					removal := social.NewAction{Action: social.ActRemove, User: ada.id, Item: item, Reason: "rude"}
					must(w.operator(1).Moderate(w.ctx, removal))
				}
				if isDeleted {
					w.do(ada.DeleteUser(w.ctx, client.Me, password))
				}
				time.Sleep(2 * time.Minute)
				w.restore(backup, "ada")
				ada = w.logIn("ada")
				u := must(ada.Account(w.ctx, client.Me))
				w.equal("(removed)", u.Bio, u.Data, u.Avatar, must(ada.Channels(w.ctx)).Items[0].Title)
			})
		})
	}
}
