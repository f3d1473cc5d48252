package httpapi

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/node/front/gateway"
	"grapevine/services/social"
)

// serve serves the API on the loopback address, and returns a client that is logged in as
// alice.
func serve(t *testing.T, change func(*Config)) (*client.Client, *fakeBackend) {
	t.Helper()
	a, w := newAPI(t, change)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := gateway.Server(sealingCursors(a), a.Log)
	go s.Serve(l)
	t.Cleanup(func() { s.Shutdown(context.Background()) })
	c := client.New("http://"+l.Addr().String(), client.WithToken(aliceToken))
	t.Cleanup(c.Close)
	return c, w
}

// sealingCursors seals the cursor of each request for its route, so that a test can send one cursor to all lists.
func sealingCursors(a *api) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if query := r.URL.Query(); query.Has("cursor") {
			_, pattern := a.mux.Handler(r)
			route, id := strings.TrimPrefix(pattern, "GET "), ""
			if at := slices.Index(strings.Split(route, "/"), "{id}"); at >= 0 {
				id = strings.Split(r.URL.Path, "/")[at]
			}
			query.Set("cursor", cursorOf(route, id, query.Get("cursor")))
			r.URL.RawQuery = query.Encode()
		}
		a.ServeHTTP(w, r)
	})
}

func TestTheClientPassesArgumentsAndResultsOn(t *testing.T) {
	t.Parallel()
	c, w := serve(t, func(c *Config) { c.Faults = c.Cluster.(fakeCluster) })
	watcher := c.With(client.WithToken(monitorToken))
	ctx, pageReq := t.Context(), social.PageRequest{Limit: 3, Cursor: "a b"}
	for name, call := range map[string]func() error{
		"SignUp": func() error {
			s, err := c.SignUp(ctx, client.SignUp{Username: "alice", Password: "correct horse"})
			return got(err, s.ID == aliceID && s.Session.Token == aliceToken)
		},
		"LogIn": func() error {
			s, err := c.LogIn(ctx, client.Login{Username: "alice", Password: "correct horse"})
			return got(err, s.Token == aliceToken && s.User == alice)
		},
		"application keys": func() error {
			op := c.With(client.WithToken(opToken))
			made, err1 := op.CreateApplicationKey(ctx, client.NewApplicationKey{Application: "warehouse"})
			listed, err2 := op.ApplicationKeys(ctx)
			revoked, err3 := op.RevokeApplicationKeys(ctx, client.KeyRevocation{ID: made.ID})
			return got(errors.Join(err1, err2, err3), made.ID == "0a1b" && len(listed.Items) == 1 && len(revoked.Items) == 1)
		},
		"an application's users": func() error {
			app := c.With(client.WithToken("gvapp_false"))
			s, err := app.LogInApplicationUser(ctx, client.ApplicationLogin{ExternalID: "7", Username: "alice"})
			err = errors.Join(err, app.LogOutApplicationUser(ctx, "7"), app.DeleteApplicationUser(ctx, "7"))
			return got(err, s.Token == aliceToken)
		},
		"LogOut": func() error { return c.LogOut(ctx) },
		"LogInAs": func() error {
			_, err := c.LogIn(ctx, client.Login{Username: "alice", Password: "correct horse", Device: "a phone"})
			return got(err, w.refs[0] == "a phone")
		},
		"Renew": func() error { s, err := c.Renew(ctx); return got(err, s.Token == aliceToken) },
		"LogIns": func() error {
			p, err := c.LogIns(ctx, pageReq)
			return got(err, p.Items[0].Current && w.cut == pageReq)
		},
		"EndLogIn": func() error { return got(c.EndLogIn(ctx, postID), w.refs[0] == postID) },
		"CurrentSession": func() error {
			s, err := c.CurrentSession(ctx)
			return got(err, s.User == alice && s.ExpiresAt.Equal(login.ExpiresAt) && w.refs[0] == aliceID)
		},
		"Account of the token": func() error {
			a, err := c.Account(ctx, client.Me)
			return got(err, a.ID == aliceID && w.refs[0] == aliceID)
		},
		"Users": func() error {
			p, err := c.Users(ctx, pageReq)
			return got(err, len(p.Items) == 1 && p.Next == cursorOf("/v1/users", "", "more"))
		},
		"UsersByID": func() error {
			users, err := c.UsersByID(ctx, aliceID, postID)
			return got(err, len(users) == 1 && slices.Equal(w.refs, []string{aliceID, postID}))
		},
		"UpdateUser": func() error { u, err := c.UpdateUser(ctx, aliceID, client.UserPatch{}); return got(err, u == alice) },
		"DeleteUser": func() error { return c.DeleteUser(ctx, aliceID, "a long password") },
		"Account": func() error {
			a, err := c.Account(ctx, "@alice")
			return got(err, a.ID == aliceID && a.Followers == 2 && len(a.Notices) == 1 && a.Notices[0].OldUsername == "alice")
		},
		"SchedulePost": func() error {
			j, err := c.SchedulePost(ctx, client.NewPost{Text: "a", Key: "b"}, madeAt)
			return got(err, j.State != "" && w.refs[0] == "ab"+madeAt.Format(time.DateOnly))
		},
		"StartExport": func() error {
			j, err := c.StartExport(ctx, client.Me, "")
			return got(err, j.State != "" && w.refs[0] == aliceID)
		},
		"LoadExport": func() error {
			var file strings.Builder
			err := c.LoadExport(ctx, client.Me, postID, &file)
			return got(err, file.String() == "{}\n" && w.refs[1] == postID)
		},
		"StartImport": func() error {
			j, err := c.StartImport(ctx, client.Me, "mutes", "", strings.NewReader("@bob"))
			return got(err, j.Key == "mutes@bob")
		},
		"AddJob": func() error {
			j, err := c.AddJob(ctx, "thumbnails", client.NewJob{Payload: json.RawMessage(`{"b":2}`), Key: "k", Once: "once"})
			return got(err, string(j.Payload) == `{"b":2}` && j.MaxAttempts == 10 && j.Key == "konce" && w.refs[0] == "thumbnails")
		},
		"StartExportOnce": func() error { j, err := c.StartExport(ctx, client.Me, "k"); return got(err, j.Key == "k") },
		"StartImportOnce": func() error {
			j, err := c.StartImport(ctx, client.Me, "mutes", "k", strings.NewReader("@bob"))
			return got(err, j.Key == "mutes@bobk")
		},
		"AddJobs": func() error {
			jobs, err := c.AddJobs(ctx, "thumbnails", client.NewJobs{Jobs: []client.NewJob{{Payload: json.RawMessage("1")}, {Payload: json.RawMessage("2")}}, Once: "once"})
			return got(err, string(jobs[0].Payload) == "2" && jobs[0].Key == "once")
		},
		"SnoozeJob": func() error {
			j, err := c.SnoozeJob(ctx, postID, client.SnoozeJob{Lease: "1.x", Seconds: 60})
			return got(err, j.RunAt.Equal(madeAt.Add(time.Minute)))
		},
		"PauseQueue":    func() error { return got(c.PauseQueue(ctx, "thumbnails"), w.refs[0] == "thumbnails") },
		"ResumeQueue":   func() error { return got(c.ResumeQueue(ctx, "thumbnails"), w.refs[0] == "thumbnails") },
		"RetryDeadJobs": func() error { n, err := c.RetryDeadJobs(ctx, "thumbnails"); return got(err, n == 4) },
		"CreateWorkerToken": func() error {
			made, err := c.CreateWorkerToken(ctx, "thumbnails", client.NewWorkerToken{Description: "farm", Once: "once"})
			return got(err, made.Description == "farm" && made.Token == "once")
		},
		"WorkerTokens":      func() error { p, err := c.WorkerTokens(ctx, "thumbnails"); return got(err, p.Items[0].ID == postID) },
		"RevokeWorkerToken": func() error { return got(c.RevokeWorkerToken(ctx, "thumbnails", postID), w.refs[1] == postID) },
		"LeaseJobs": func() error {
			jobs, err := c.LeaseJobs(ctx, "thumbnails", client.LeaseJobs{Wait: 1})
			return got(err, jobs[0].Lease == "1.x" && jobs[0].MaxAttempts == 1 && jobs[0].LeasedUntil.Equal(madeAt.Add(time.Minute)))
		},
		"CompleteJob": func() error {
			j, err := c.CompleteJob(ctx, postID, client.CompleteJob{Lease: "1.x", Result: json.RawMessage("[1]")})
			return got(err, string(j.Result) == "[1]" && w.refs[0] == postID)
		},
		"FailJob": func() error {
			soon := 0
			j, err := c.FailJob(ctx, postID, client.FailJob{Lease: "1.x", Error: "no", RetryIn: &soon})
			dead, final := c.FailJob(ctx, postID, client.FailJob{Lease: "1.x", NoRetry: true})
			return got(errors.Join(err, final), j.Error == "no0s" && dead.State == social.JobDead)
		},
		"ExtendJob": func() error {
			j, err := c.ExtendJob(ctx, postID, client.ExtendJob{Lease: "1.x", Seconds: 5})
			return got(err, j.LeasedUntil.Equal(madeAt.Add(5*time.Second)))
		},
		"GetJob":    func() error { j, err := c.GetJob(ctx, postID); return got(err, j.Queue == "thumbnails") },
		"RetryJob":  func() error { j, err := c.RetryJob(ctx, postID); return got(err, j.Queue == "thumbnails") },
		"DeleteJob": func() error { return got(c.DeleteJob(ctx, postID), w.refs[0] == postID) },
		"Jobs": func() error {
			p, err := c.Jobs(ctx, "thumbnails", social.JobDead, pageReq)
			return got(err, p.Items[0].State == social.JobDead && w.cut == pageReq)
		},
		"Queues":      func() error { p, err := c.Queues(ctx); return got(err, p.Items[0].Waiting == 3) },
		"DeleteQueue": func() error { return got(c.DeleteQueue(ctx, "thumbnails"), w.refs[0] == "thumbnails") },
		"SetSchedule": func() error {
			s, err := c.SetSchedule(ctx, "thumbnails", "nightly", client.NewSchedule{Cron: "@daily", Payload: json.RawMessage("1")})
			return got(err, s.Name == "nightly" && s.Cron == "@daily" && s.Zone == "UTC")
		},
		"Schedules": func() error { p, err := c.Schedules(ctx, "thumbnails"); return got(err, p.Items[0].Name == "nightly") },
		"DeleteSchedule": func() error {
			return got(c.DeleteSchedule(ctx, "thumbnails", "nightly"), w.refs[1] == "nightly")
		},
		"Insights": func() error {
			i, err := c.With(client.WithToken(opToken)).Insights(ctx, "week")
			return got(err, i.By == "week" && i.Periods[0].Active == 3 && i.Coverage.Answered == 250)
		},
		"Bulk": func() error {
			refused := social.BulkLine{}
			operator, options := c.With(client.WithToken(opToken)), client.BulkOptions{Source: "a b", IDs: true}
			done, err := operator.Bulk(ctx, strings.NewReader("{}\n{}\n"), options, func(l social.BulkLine) { refused = l })
			return got(err, done.Complete && refused.Line == 2 && w.refs[0] == "a b")
		},
		"Takeover": func() error {
			reply, err := c.With(client.WithToken(opToken)).Takeover(ctx, []byte("a step "), strings.NewReader("and a file"))
			return got(err, string(reply) == "a step and a file")
		},
		"ExportPartition": func() error {
			var objects []string
			err := c.With(client.WithToken(opToken)).ExportPartition(ctx, 7, madeAt, true, func(l client.Change) error {
				objects = append(objects, l.Type+" "+l.ID)
				return nil
			})
			return got(err, slices.Equal(objects, []string{"user " + aliceID}) && w.refs[0] == madeAt.Format(time.RFC3339) && w.changeFilter.Direct)
		},
		"CreateAccessKey": func() error {
			k, err := c.CreateAccessKey(ctx, client.NewAccessKey{Description: "a b", Key: "once"})
			return got(err, k.SecretKey == "secretonce" && k.Description == "a b" && w.refs[0] == aliceID)
		},
		"AccessKeys":      func() error { p, err := c.AccessKeys(ctx); return got(err, p.Items[0] == accessKey) },
		"RevokeAccessKey": func() error { return got(c.RevokeAccessKey(ctx, "a b"), w.refs[1] == "a b") },
		"DismissNotice":   func() error { return c.DismissNotice(ctx, "@alice", postID) },
		"SetPassword": func() error {
			return c.SetPassword(ctx, "@alice", client.NewPassword{Current: "correct horse", New: "battery staple"})
		},
		"LogOutEverywhere": func() error { return c.LogOutEverywhere(ctx) },
		"Export": func() error {
			var b strings.Builder
			return got(c.Export(ctx, "@alice", "", &b), b.String() == "{}\n")
		},
		"Import": func() error {
			_, err := c.Import(ctx, "@alice", "", strings.NewReader("{}"))
			return err
		},
		"Follow":    func() error { return c.Follow(ctx, "@alice", "@bob") },
		"Unfollow":  func() error { return c.Unfollow(ctx, "@alice", "@bob") },
		"Following": func() error { p, err := c.Following(ctx, "@alice", pageReq); return got(err, p.Items != nil) },
		"Followers": func() error { p, err := c.Followers(ctx, "@alice", pageReq); return got(err, p.Items != nil) },
		"Friends":   func() error { p, err := c.Friends(ctx, "@alice", pageReq); return got(err, p.Items != nil) },
		"Mutuals": func() error {
			_, err := c.Mutuals(ctx, "@alice", "a b/c", pageReq)
			return got(err, w.refs[1] == "a b/c" && w.cut == pageReq)
		},
		"Suggestions": func() error {
			p, err := c.Suggestions(ctx, "@alice", pageReq)
			return got(err, p.Items[0].User == alice && p.Items[0].Reason.Count == 1)
		},
		"Path": func() error { p, err := c.Path(ctx, "@alice", "@bob"); return got(err, p.Path[0] == alice) },
		"Relations": func() error {
			all, err := c.Relations(ctx, aliceID, postID)
			return got(err, all[0].Following && slices.Equal(w.refs, []string{aliceID, postID}))
		},
		"Relation": func() error { r, err := c.Relation(ctx, "@alice", "@bob"); return got(err, r.Following) },
		"Befriend": func() error {
			b, err := c.Befriend(ctx, "@alice", "@bob")
			return got(err, b.State == social.Requested)
		},
		"Unfriend": func() error { return c.Unfriend(ctx, "@alice", "@bob") },
		"FriendRequests": func() error {
			p, err := c.FriendRequests(ctx, "@alice", social.Outgoing, pageReq)
			return got(err, p.Items[0] == alice && w.cut == pageReq)
		},
		"BlockUser":   func() error { return c.BlockUser(ctx, "@alice", "@bob") },
		"UnblockUser": func() error { return c.UnblockUser(ctx, "@alice", "@bob") },
		"Blocks":      func() error { p, err := c.Blocks(ctx, "@alice", pageReq); return got(err, p.Items[0] == alice) },
		"MuteUser":    func() error { return c.MuteUser(ctx, "@alice", "@bob") },
		"UnmuteUser":  func() error { return c.UnmuteUser(ctx, "@alice", "@bob") },
		"Mutes":       func() error { p, err := c.Mutes(ctx, "@alice", pageReq); return got(err, p.Items[0] == alice) },
		"filters": func() error {
			made, err1 := c.CreateContentFilter(ctx, client.NewContentFilter{Title: "wine", Contexts: wine.Contexts})
			all, err2 := c.ContentFilters(ctx)
			_, err3 := c.ContentFilter(ctx, made.ID)
			_, err4 := c.UpdateContentFilter(ctx, made.ID, client.ContentFilterPatch{Title: &made.Title})
			return got(errors.Join(err1, err2, err3, err4, c.DeleteContentFilter(ctx, made.ID)), all.Items[0].Title == made.Title && w.refs[0] == postID)
		},
		"settings for accounts": func() error {
			p, err := c.FeaturedAccounts(ctx, "@alice", pageReq)
			err = errors.Join(err, c.FeatureAccount(ctx, "@bob"), c.UnfeatureAccount(ctx, "@bob"), c.DismissSuggestion(ctx, "@bob"),
				c.FollowWith(ctx, "@bob", client.FollowPatch{Notify: new(true)}), c.MuteUserWith(ctx, "@bob", client.MuteOptions{KeepNotifications: true}),
				c.SetAccountNote(ctx, "@bob", "kind"))
			return got(err, p.Items != nil)
		},
		"muted threads": func() error { return errors.Join(c.MuteThread(ctx, postID), c.UnmuteThread(ctx, postID)) },
		"markers": func() error {
			all, err1 := c.Markers(ctx)
			set, err2 := c.SetMarker(ctx, "home", postID)
			return got(errors.Join(err1, err2), all.Home != nil && set.LastReadID == postID && w.refs[0] == "home")
		},
		"notification policy": func() error {
			policy, err1 := c.NotificationPolicy(ctx)
			set, err2 := c.SetNotificationPolicy(ctx, client.NotificationPolicy{NewAccounts: client.PolicyFilter})
			_, err3 := c.FilteredNotifications(ctx, pageReq)
			return got(errors.Join(err1, err2, err3), policy.NewAccounts == client.PolicyAccept && set.NewAccounts == client.PolicyFilter)
		},
		"notification requests": func() error {
			p, err := c.NotificationRequests(ctx, pageReq)
			return got(errors.Join(err, c.AcceptNotificationRequest(ctx, postID), c.DismissNotificationRequest(ctx, postID)), p.Items[0].From == alice && w.refs[0] == postID)
		},
		"dismissing": func() error {
			return errors.Join(c.DismissNotification(ctx, postID), c.ClearNotifications(ctx), c.HideConversation(ctx, postID))
		},
		"UnreadConversations": func() error { n, err := c.UnreadConversations(ctx); return got(err, n.Count == 2) },
		"OpenReports":         func() error { _, err := c.OpenReports(ctx); return err },
		"ModerateReports": func() error {
			out, err := c.ModerateReports(ctx, client.NewBulkAction{Action: "dismiss", Reports: []string{postID, aliceID}})
			return got(err, len(out.Results) == 2 && out.Results[0].Problem == nil && out.Results[1].Action == nil && out.Results[1].Problem.Kind() == "conflict")
		},
		"PlanPurge": func() error { _, err := c.PlanPurge(ctx, client.NewAction{Post: postID}); return err },
		"CountAutoDelete": func() error {
			n, err := c.CountAutoDelete(ctx, client.AutoDelete{Days: 1})
			return got(err, n == 4)
		},
		"an account's history": func() error {
			_, err1 := c.Staff(ctx)
			_, err2 := c.AuditLogOf(ctx, "@alice", pageReq)
			p, err := c.ReportsAbout(ctx, "@alice", client.ReportOpen, pageReq)
			return got(errors.Join(err1, err2, err), len(p.Items) == 1 && w.cut == pageReq)
		},
		"moderation notes": func() error {
			_, err1 := c.ModerationNotes(ctx, "@alice")
			note, err := c.AddModerationNote(ctx, "@alice", client.NewModerationNote{Text: "x"})
			return got(errors.Join(err1, err, c.RemoveModerationNote(ctx, "@alice", postID)), note.Text == "x")
		},
		"Conversations": func() error {
			p, err := c.Conversations(ctx, pageReq)
			return got(err, p.Items[0].LastPost.ID == postID && p.Items[0].Unread && w.cut == pageReq)
		},
		"ConversationPosts": func() error {
			p, err := c.ConversationPosts(ctx, postID, pageReq)
			return got(err, p.Items[0].ID == postID && w.refs[0] == postID)
		},
		"ReadConversation": func() error {
			return got(c.ReadConversation(ctx, postID, aliceID), slices.Equal(w.refs, []string{postID, aliceID}))
		},
		"Post":    func() error { p, err := c.Post(ctx, client.NewPost{Text: "x"}); return got(err, p.ID == postID) },
		"GetPost": func() error { p, err := c.GetPost(ctx, postID); return got(err, p.Text == hello.Text) },
		"EditPost": func() error {
			p, err := c.EditPost(ctx, postID, client.PostPatch{Text: "y"})
			return got(err, p.ID == postID)
		},
		"DeletePost": func() error { return c.DeletePost(ctx, postID) },
		"UserPosts":  func() error { p, err := c.UserPosts(ctx, "@alice", pageReq); return got(err, len(p.Items) == 1) },
		"Like":       func() error { return c.Like(ctx, postID) },
		"Unlike":     func() error { return c.Unlike(ctx, postID) },
		"Likes":      func() error { p, err := c.Likes(ctx, postID, pageReq); return got(err, p.Items[0] == alice) },
		"Repost":     func() error { return c.Repost(ctx, postID, "") },
		"Unrepost":   func() error { return c.Unrepost(ctx, postID) },
		"Reposts":    func() error { p, err := c.Reposts(ctx, postID, pageReq); return got(err, p.Items[0] == alice) },
		"Thread": func() error {
			p, err := c.Thread(ctx, postID, pageReq)
			return got(err, len(p.Ancestors) == 2 && p.Post.ID == postID && p.Next == cursorOf("/v1/posts/{id}/thread", postID, "n.1"))
		},
		"quotes": func() error {
			p, err := c.Quotes(ctx, postID, pageReq)
			return got(errors.Join(err, c.SetQuotePolicy(ctx, postID, social.QuoteNobody), c.RevokeQuote(ctx, postID, aliceID)), p.Next != "")
		},
		"RepostAs": func() error { return c.Repost(ctx, postID, social.Followers) },
		"PostHistory": func() error {
			p, err := c.PostHistory(ctx, postID, pageReq)
			return got(err, p.Items[0] == social.PostVersion{Text: "first", At: madeAt})
		},
		"Upload": func() error {
			m, err := c.Upload(ctx, strings.NewReader("f"), "a cat & a dog")
			return got(err, m.URL == "f" && m.Description == "a cat & a dog")
		},
		"Media": func() error { m, err := c.Media(ctx, postID); return got(err, m.ID == postID) },
		"DescribeMedia": func() error {
			m, err := c.UpdateMedia(ctx, postID, client.MediaChange{Description: new("x")})
			return got(err, m.Description == "x")
		},
		"DeleteMedia": func() error { return c.DeleteMedia(ctx, postID) },
		"LoadMedia": func() error {
			var b strings.Builder
			return got(c.LoadMedia(ctx, social.MediaURL(postID, true), &b), b.String() == "preview")
		},
		"UpdateMedia": func() error {
			m, err := c.UpdateMedia(ctx, postID, client.MediaChange{Focus: &client.Focus{X: 1}})
			return got(errors.Join(err, c.LoadMedia(ctx, social.VideoURL(postID), io.Discard)), m.Focus != nil)
		},
		"custom emoji": func() error {
			all, err1 := c.Emoji(ctx)
			a, err2 := c.PutEmoji(ctx, "tea", strings.NewReader("f"))
			b, err3 := c.UpdateEmoji(ctx, "tea", client.EmojiPatch{Hidden: new(true)})
			return got(errors.Join(err1, err2, err3, c.RemoveEmoji(ctx, "tea")), len(all.Items) == 1 && a.Shortcode+b.Shortcode == "teatea")
		},
		"SetAvatar": func() error {
			u, err := c.SetAvatar(ctx, "@alice", strings.NewReader("f"))
			return got(err, u.Bio == "avatar f")
		},
		"SetHeader": func() error {
			u, err := c.SetHeader(ctx, "@alice", strings.NewReader("f"))
			return got(err, u.Bio == "header f")
		},
		"announcements": func() error {
			a, err1 := c.CreateAnnouncement(ctx, client.NewAnnouncement{Text: "Tea at five."})
			b, err2 := c.ReplaceAnnouncement(ctx, a.ID, client.NewAnnouncement{Text: "Tea at six."})
			shown, err3 := c.Announcements(ctx)
			all, err4 := c.AllAnnouncements(ctx)
			return got(errors.Join(err1, err2, err3, err4, c.DismissAnnouncement(ctx, a.ID), c.AddReaction(ctx, a.ID, "🍵"), c.RemoveReaction(ctx, a.ID, "🍵"),
				c.RemoveAnnouncement(ctx, a.ID)), b.ID == postID && len(shown.Items)+len(all.Items) == 2)
		},
		"the community": func() error {
			a, err1 := c.Community(ctx)
			b, err2 := c.DescribeCommunity(ctx, social.CommunityPatch{Name: new("Tea")})
			d, err3 := c.SetCommunityImage(ctx, client.CommunityPicture, strings.NewReader("f"))
			err4 := c.RemoveCommunityImage(ctx, client.CommunityPicture)
			return got(errors.Join(err1, err2, err3, err4), a.Name+b.Name+d.Name == "TeaTeaTea")
		},
		"the terms and the privacy policy": func() error {
			a, err1 := c.Document(ctx, client.Terms)
			b, err2 := c.SetDocument(ctx, client.Terms, " new ")
			d, err3 := c.Document(ctx, client.PrivacyPolicy)
			e, err4 := c.SetDocument(ctx, client.PrivacyPolicy, " new ")
			return got(errors.Join(err1, err2, err3, err4), a.Text+b.Text == "terms new terms" && d.Text+e.Text == "privacy_policy new privacy_policy")
		},
		"featured hashtags": func() error {
			p, err := c.FeaturedTags(ctx, "@alice")
			return got(errors.Join(err, c.FeatureTag(ctx, "#Tea"), c.UnfeatureTag(ctx, "größe")), len(p.Items) == 1 && w.refs[0] == "größe")
		},
		"followed hashtags": func() error {
			p, err := c.FollowedTags(ctx)
			return got(errors.Join(err, c.FollowTag(ctx, "#tea"), c.UnfollowTag(ctx, "größe")), len(p.Items) == 1 && w.refs[0] == "größe")
		},
		"posting defaults": func() error {
			a, err1 := c.PostingDefaults(ctx)
			b, err2 := c.SetPostingDefaults(ctx, social.PostingDefaultsPatch{Sensitive: new(true)})
			return got(errors.Join(err1, err2), a == b && a.Visibility == social.Unlisted)
		},
		"the latest likes and bookmarks": func() error {
			likes, err1 := c.Liked(ctx, pageReq, client.SavedOptions{LatestFirst: true})
			bookmarks, err2 := c.Bookmarks(ctx, pageReq, client.SavedOptions{LatestFirst: true})
			return got(errors.Join(err1, err2), likes.Next == cursorOf("/v1/likes", "", "like") && bookmarks.Next == cursorOf("/v1/bookmarks", "", "bookmark"))
		},
		"RemoveAvatar": func() error { return c.RemoveAvatar(ctx, "@alice") },
		"RemoveHeader": func() error { return c.RemoveHeader(ctx, "@alice") },
		"Preview": func() error {
			p, err := c.Preview(ctx, postID)
			return got(err, p.Title == "Example" && w.refs[0] == postID)
		},
		"Mentions": func() error { p, err := c.Mentions(ctx, pageReq); return got(err, len(p.Items) == 1) },
		"Tagged": func() error {
			replies := true
			only := social.PostFilter{Author: "@a b", Since: madeAt, Until: madeAt.Add(time.Nanosecond), Replies: &replies, NoDirect: true}
			p, err := c.Tagged(ctx, "größe/", pageReq, only)
			return got(err, len(p.Items) == 1 && w.refs[0] == "größe/" && reflect.DeepEqual(w.only, only) && w.cut == pageReq)
		},
		"HomeFiltered": func() error {
			_, err := c.Home(ctx, pageReq, social.PostFilter{Author: "@a", Tag: "t"})
			return got(err, w.only == social.PostFilter{Author: "@a", Tag: "t"})
		},
		"Home": func() error {
			p, err := c.Home(ctx, pageReq)
			return got(err, len(p.Items) == 2 && p.Next == cursorOf("/v1/timelines/home", "", `n"1`) && p.Prev == cursorOf("/v1/timelines/home", "", `p"1`))
		},
		"Public": func() error {
			p, err := c.Public(ctx, pageReq)
			return got(err, p.Items != nil && p.Shards.Answered == 250)
		},
		"Members": func() error { m, err := watcher.Members(ctx); return got(err, len(m) == 1 && m[0].Self) },
		"Ring":    func() error { r, err := watcher.Ring(ctx); return got(err, r.Copies == 3) },
		"Partitions": func() error {
			p, err := c.With(client.WithToken(opToken)).Partitions(ctx, true)
			return got(err, p[0].Digest == "d")
		},
		"Partitions of a monitor": func() error {
			p, err := watcher.Partitions(ctx, true)
			return got(err, p[0].Digest == "")
		},
		"Health": func() error {
			h, err := watcher.Health(ctx)
			return got(err, h.Status == client.HealthOK)
		},
		"Locate": func() error {
			l, err := watcher.Locate(ctx, "@a b&c")
			return got(err, l.Key == "@a b&c")
		},
		"Status": func() error { o, err := watcher.Status(ctx); return got(err, o.Node == "node-a") },
		"Ready":  func() error { return c.Ready(ctx, client.ReadyOptions{}) },
		"CancelLeave": func() error {
			d, err := c.With(client.WithToken(opToken)).CancelLeave(ctx)
			return got(err, d.State == "active")
		},
		"RenewCertificate": func() error {
			old, err := c.With(client.WithToken(opToken)).RenewCertificate(ctx)
			return got(err, old.Serial == "2a")
		},
		"ConfirmCluster": func() error { return c.With(client.WithToken(opToken)).ConfirmCluster(ctx) },
		"Leave": func() error {
			d, err := c.With(client.WithToken(opToken)).Leave(ctx)
			return got(err, d.State == "leaving")
		},
		"Forget": func() error {
			d, err := c.With(client.WithToken(opToken)).Forget(ctx, "a b/c", client.RemovalOptions{})
			return got(err, d.Node == "a b/c")
		},
		"RevokeNode": func() error {
			d, err := c.With(client.WithToken(opToken)).RevokeNode(ctx, "a b/c", client.RemovalOptions{})
			return got(err, d.Node == "a b/c")
		},
		"Secret": func() error {
			s, err := c.With(client.WithToken(opToken)).Secret(ctx)
			return got(err, s.ID == "0123abcd")
		},
		"BackupKey": func() error {
			key, err := c.With(client.WithToken(opToken)).BackupKey(ctx)
			return got(err, key.Recipient == "age1")
		},
		"Backups": func() error {
			_, err := c.With(client.WithToken(opToken)).Backups(ctx)
			return err
		},
		"LostFiles": func() error {
			_, err := c.With(client.WithToken(opToken)).LostFiles(ctx)
			return err
		},
		"ClusterSettings": func() error {
			_, err := c.With(client.WithToken(opToken)).ClusterSettings(ctx)
			return err
		},
		"ChangeClusterSettings": func() error {
			_, err := c.With(client.WithToken(opToken)).ChangeClusterSettings(ctx, client.ClusterSettingsPatch{Values: map[string]string{}})
			return err
		},
		"CreateJoinToken": func() error {
			_, err := c.With(client.WithToken(opToken)).CreateJoinToken(ctx, client.NewJoinToken{})
			return err
		},
		"FinalizeUpgrade": func() error {
			_, err := c.With(client.WithToken(opToken)).FinalizeUpgrade(ctx)
			return err
		},
		"RotateSecret": func() error {
			s, err := c.With(client.WithToken(opToken)).RotateSecret(ctx, client.NewSecret{Secret: strings.Repeat("ab", 32), Replace: []string{"logins"}})
			return got(err, s.ID == "0123abcd")
		},
		"Acknowledge": func() error {
			return got(c.With(client.WithToken(opToken)).Acknowledge(ctx, "a b", "C"), w.refs[0] == "a b" && w.changeFilter.Types[0] == "C")
		},
		"Access": func() error {
			all, err := c.Access(ctx, "", social.PageRequest{})
			return got(err, len(all.Items) == 1)
		},
		"EnableAccess": func() error { return c.EnableAccess(ctx, "email") },
		"RestoreAccountStep": func() error {
			done, err := c.With(client.WithToken(opToken)).RestoreAccountStep(ctx, social.AccountRestore{Step: social.RestoreFinish, Account: postID})
			return got(err, done.Account == postID)
		},
		"Overdue": func() error {
			all, err := c.With(client.WithToken(opToken)).Overdue(ctx)
			return got(err, len(all.Items) == 1)
		},
		"ReleaseOverdue": func() error {
			n, err := c.With(client.WithToken(opToken)).ReleaseOverdue(ctx, social.OverdueQuery{Kinds: social.OverdueKinds()})
			return got(err, n == 1)
		},
		"DropOverdue": func() error {
			n, err := c.With(client.WithToken(opToken)).DropOverdue(ctx, social.OverdueQuery{})
			return got(err, n == 1)
		},
		"Repair": func() error { return c.With(client.WithToken(opToken)).Repair(ctx) },
		"Plan": func() error {
			ch := client.RingChanges{Add: []string{"100:east", "50"}, Remove: []string{"a"}, Weight: []string{"b:1"}, Zone: []string{"c:"}}
			_, err := watcher.Plan(ctx, ch)
			return got(err, reflect.DeepEqual(w.changes, ch))
		},
		"SetFaults": func() error {
			return c.With(client.WithToken(opToken)).SetFaults(ctx, client.Faults{Block: []string{"node-b"}})
		},
	} {
		if err := call(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func got(err error, right bool) error {
	if err == nil && !right {
		return errors.New("the reply is not what was served")
	}
	return err
}

func TestClientKeepsSessionAndCapturesCopyCount(t *testing.T) {
	t.Parallel()
	c, w := serve(t, nil)
	var reply client.Reply
	if _, err := c.Post(client.Capture(t.Context(), &reply), client.NewPost{Text: "x"}); err != nil {
		t.Fatal(err)
	}
	if reply.Status != 201 || reply.Copies != 2 || reply.Session == "" || reply.RequestID == "" {
		t.Errorf("captured %+v", reply)
	}
	if _, err := c.Home(t.Context(), social.PageRequest{}); err != nil || len(w.req.Needs(7)) != 1 {
		t.Errorf("the next request needs %v, %v", w.req.Needs(7), err)
	}
	fresh := c.With(client.WithSession(""))
	if _, err := fresh.Home(t.Context(), social.PageRequest{}); err != nil || len(w.req.Needs(7)) != 0 {
		t.Errorf("another session needs %v, %v", w.req.Needs(7), err)
	}
}

func TestClientSendsItsOptions(t *testing.T) {
	t.Parallel()
	c, w := serve(t, nil)
	if err := c.With(client.WithDurability("3"), client.WithConsistency("quorum")).DeletePost(t.Context(), postID); err != nil {
		t.Fatal(err)
	}
	if w.req.Durability != 3 || w.req.Consistency != 1 {
		t.Errorf("the store was asked for %d copies, consistency %d", w.req.Durability, w.req.Consistency)
	}
	if _, err := c.With(client.WithConsistency("quorum")).Users(t.Context(), social.PageRequest{Limit: 5}); err != nil || w.cut.Limit != 5 {
		t.Errorf("limit %d, %v", w.cut.Limit, err)
	}
}

func TestClientReturnsProblemErrors(t *testing.T) {
	t.Parallel()
	c, w := serve(t, nil)
	w.onCall = func(context.Context) error { return social.InvalidField("username", "is taken") }
	_, err := c.Account(t.Context(), "@alice")
	var p *client.Problem
	if !errors.As(err, &p) || p.Status != 422 || p.Field != "username" || client.StatusOf(err) != 422 {
		t.Fatalf("got %v", err)
	}
	if want := "422 Invalid input: username: is taken"; err.Error() != want {
		t.Errorf("%q, want %q", err, want)
	}
	w.onCall = func(context.Context) error { return social.Errorf(social.Unavailable, "away") }
	if _, err = c.Account(t.Context(), "@alice"); !errors.As(err, &p) || p.RetryAfter == 0 {
		t.Errorf("no advice on when to try again in %#v", err)
	}
}
