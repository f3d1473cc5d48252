package fanout_test

import (
	"bytes"
	"encoding/json"
	"image"
	"image/png"
	"slices"
	"strings"
	"testing/synctest"
	"time"

	"grapevine/services/content/media"
	"grapevine/services/feeds/filters"
	"grapevine/services/feeds/notify"
	"grapevine/services/integrations/jobs"
	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

// population is the result of populate.
type population struct {
	ann, bob social.Identity
	before   []store.Entry  // the rows of other accounts that already existed, including bob's
	media    *media.Service // has the contents of the files
}

// populate creates the account ann with a row of every kind that is deleted with an account. The worker's log is
// paused, so that rows which are removed as soon as they are processed still exist.
func (w *fixture) populate(l *log) population {
	w.t.Helper()
	bob, eve, dan := w.signUp("bob"), w.signUp("eve"), w.signUp("dan")
	ctx, cyd := w.t.Context(), w.signUp("cyd")
	w.ok(w.users.Update(ctx, cyd, cyd.User, social.UserPatch{Locked: new(true)}))
	w.follow(eve, bob)
	w.follow(dan, bob)
	synctest.Wait()
	poll := &social.NewPoll{Options: []string{"a", "b"}, EndsAt: time.Now().Add(24 * time.Hour)}
	bobs, bobsList := w.post(bob, social.NewPost{Text: "hello", Poll: poll}), w.listOf(bob, eve)
	w.write(store.Mutation{Key: schema.Channel(bob.User, bobs), Op: store.Put})
	announcement := schema.NewAnnouncementID(time.Now())
	w.write(store.Mutation{Key: schema.Announcement(announcement), Op: store.Put})
	synctest.Wait()
	before := w.entries(nil)

	ann := w.signUp("ann")
	p := population{ann, bob, before, media.New(media.Config{Rows: w.rows, Files: files.New(files.Config{Rows: w.rows, Blocks: &servicetest.Blocks{}}), Dir: w.t.TempDir()})}
	w.hook(ann, "*", "message:news")
	w.setAllOptions(bob, ann)
	for who, other := range map[social.Identity]string{ann: bob.User, bob: ann.User} {
		w.must(w.graph.SetNote(ctx, who, who.User, other, "a note"))
		w.must(w.graph.DismissSuggestion(ctx, who, who.User, other))
	}
	synctest.Wait()
	post := w.post(ann, social.NewPost{Text: "#tag @bob", Key: "k", Media: []string{w.picture(p, "grey")}})
	w.write(schema.PutFormerFile(post, post, schema.FileHashes{}))
	w.addDetailedPosts(p)
	synctest.Wait()
	w.follow(eve, ann)
	w.setAllOptions(ann, bob)
	w.setAllOptions(ann, cyd)
	w.must(w.do("befriend", edge{bob.User, ann.User}))
	w.must(w.do("befriend", edge{cyd.User, ann.User}))
	for _, e := range []edge{{ann.User, bob.User}, {eve.User, ann.User}} {
		w.must(w.do("befriend", e))
		w.must(w.do("mute", e))
	}
	w.must(w.do("block", edge{ann.User, dan.User}))
	w.must(w.do("block", edge{dan.User, ann.User}))
	w.post(ann, social.NewPost{Text: "to bob", ReplyTo: bobs, Visibility: social.Followers})
	w.post(ann, social.NewPost{Text: "to all", ReplyTo: bobs})
	w.post(ann, social.NewPost{Text: "for @bob", Visibility: social.Direct})
	synctest.Wait()
	w.must(w.conversations().Read(ctx, ann, schema.ConversationID(ann.User, []string{bob.User}), ""))
	for who, id := range map[social.Identity]string{ann: bobs, bob: post} {
		w.must(w.posts.Like(ctx, who, id))
		w.must(w.posts.Repost(ctx, who, id))
		w.must(w.posts.Bookmark(ctx, who, id))
		w.write(store.Mutation{Key: schema.Vote(id, who.User), Op: store.Put, Value: []byte{0}})
	}
	_, err := w.posts.Revise(ctx, ann, post, social.PostPatch{Text: new("#other @eve")})
	w.must(err)
	w.must(w.posts.FollowTag(ctx, ann, "tag"))
	w.must(w.posts.FeatureTag(ctx, ann, "tag"))
	w.listOf(ann, bob)
	w.must(w.lists().Add(ctx, bob, bobsList, ann.User))
	w.say(ann, "news")
	w.addObjects(ann)
	w.addJobs(ann)
	w.must(w.users.LogOut(ctx, ann))
	w.write(store.Mutation{Key: schema.Distrusted(ann.User, "another login"), Op: store.Put})
	slot, _ := social.SlotOf(ann.User)
	notice := social.Notice{ID: social.NewID(slot, time.Now()), Kind: social.NoticeRenamed, At: time.Now()}
	w.write(
		store.Mutation{Key: schema.Notice(ann.User, notice.ID), Op: store.Put, Value: schema.EncodeNotice(notice)},
		store.Mutation{Key: schema.NotificationRead(ann.User, notice.ID), Op: store.Put, Value: schema.EncodeReadMark([]string{notice.ID})},
	)
	w.must(w.posts.Pin(ctx, ann, post))
	w.post(ann, social.NewPost{Text: "which?", Quote: bobs, Poll: poll})
	w.must(w.posts.MuteThread(ctx, ann, bobs))
	w.write(store.Mutation{Key: schema.CountedQuote(post, bobs), Op: store.Put, Value: schema.EncodeCause(schema.Cause{At: 1, By: bob.User})})
	own := w.post(ann, social.NewPost{Text: "again"})
	w.must(w.posts.RepostAs(ctx, ann, own, social.Followers))
	w.must(w.posts.RepostAs(ctx, bob, own, social.Followers))
	w.must(w.posts.RevokeQuote(ctx, bob, bobs, w.post(ann, social.NewPost{Text: "look", Quote: bobs})))
	w.write(schema.PutMarker(schema.HomeMarker(ann.User), []byte(bobs), 1))
	synctest.Wait()
	w.changeSettings(p)
	w.follow(cyd, ann)
	w.write(schema.PasskeyRecord{Name: "key", CredentialID: []byte{1}}.Put(ann.User, 1))
	w.write(store.Mutation{Key: schema.Identity(ann.User, schema.IdentityID("https://id.example", schema.SubjectClaim, "ann")), Op: store.Put, Value: []byte("https://id.example")})
	w.write(store.Mutation{Key: schema.Push(ann.User, notice.ID), Op: store.Put, Value: schema.Document(schema.PushRecord{})})
	w.write(store.Mutation{Key: schema.PollEnded(ann.User, post), Op: store.Put, Value: schema.EncodeCause(schema.Cause{At: 1, By: ann.User})})
	w.write(append(schema.FileReport(social.Report{ID: notice.ID, Kind: social.ReportAppeal, User: ann.User}), schema.ReachChanged(ann.User, schema.ReachLock))...)
	w.write(schema.Set(schema.User(ann.User), schema.Flag(schema.FieldSilenced, true), schema.Text(schema.FieldRole, string(social.RoleModerator))), schema.ReachChanged(ann.User, schema.ReachStanding))
	for _, k := range []store.Key{
		schema.Grant(ann.User, notice.ID), schema.ActionEvidence(ann.User, notice.ID), schema.UsedIP(ann.User, "192.0.2.1"), schema.AutoDelete(ann.User),
		schema.HiddenReply(ann.User, bobs), schema.CaseEntry(ann.User, notice.ID, bobs),
		schema.Alias(ann.User, "ann@example.org"), schema.Received(ann.User, "a like"), schema.SigningKey(ann.User),
		schema.DomainBlock(ann.User, "far.example"), schema.CrossFollow(schema.Following(ann.User, bob.User), "far.example"),
		schema.FormerID(post, social.NewID(slot, time.Now())),
		schema.RemotePublic(post), schema.RemoteReader(post, bob.User), schema.PutPendingMention(post, "zed", nil).Key,
		schema.AcceptedSender(ann.User, bob.User), schema.AcceptedSender(bob.User, ann.User),
		schema.Address(ann.User, "ann@example.org"), schema.RecoveryCode(ann.User, "code"),
		schema.Channel(ann.User, notice.ID), schema.ChannelMember(ann.User, notice.ID, bob.User), schema.ChannelMember(bob.User, bobs, ann.User),
		schema.Role(ann.User), schema.SignUpSent(ann.User, bob.User), schema.Warned(social.Action{ID: notice.ID, User: ann.User}),
		schema.ReportSent(social.Report{ID: notice.ID, User: ann.User, Reporter: eve.User}, bob.User),
		schema.Reaction(announcement, "🍵", ann.User), schema.AnnouncementRead(ann.User, announcement),
	} {
		w.write(store.Mutation{Key: k, Op: store.Put})
	}
	w.write(store.Mutation{Key: schema.ModerationNote(ann.User, notice.ID), Op: store.Put, Value: schema.Document(social.ModerationNote{ID: notice.ID, Text: "warned twice"})})
	w.write(store.Mutation{Key: schema.Sent(ann.User, schema.SendProfile, ""), Op: store.Put, Value: schema.Document(schema.SentActivity{})})
	synctest.Wait()
	l.hold(true)
	w.write(schema.NewEvent(ann.User, social.PostEdited, notice.ID, schema.EventDetails{}))
	name := "anna"
	_, err = w.users.Update(ctx, ann, ann.User, social.UserPatch{Username: &name})
	w.must(err)
	w.must(w.do("unfriend", edge{ann.User, eve.User}))
	return p
}

// addJobs creates a queue for a user, with a job, a token and a schedule.
func (w *fixture) addJobs(who social.Identity) {
	w.t.Helper()
	kept, payload := jobs.New(jobs.Config{Rows: w.rows, Secrets: secrets.NewKeyring(secrets.Secret{1})}), json.RawMessage("1")
	_, err := kept.Add(w.t.Context(), who, social.NewJob{Queue: "thumbnails", Payload: payload, Key: "one", RunAt: time.Now().Add(time.Hour)})
	w.must(err)
	_, err = kept.NewToken(w.t.Context(), who, "thumbnails", "", "")
	w.must(err)
	_, err = kept.SetSchedule(w.t.Context(), who, social.JobSchedule{Queue: "thumbnails", Name: "nightly", Cron: "@daily", Payload: payload})
	w.must(err)
}

// ok is must for a call that also returns a value.
func (w *fixture) ok(_ any, err error) {
	w.t.Helper()
	w.must(err)
}

// picture uploads an image for ann.
func (w *fixture) picture(p population, description string) string {
	w.t.Helper()
	var file bytes.Buffer
	w.must(png.Encode(&file, image.NewGray(image.Rect(0, 0, 1+len(description), 2))))
	m, err := p.media.Upload(w.t.Context(), p.ann, &file, description)
	w.must(err)
	return m.ID
}

// expireUploads removes the media that neither a row nor a job uses, as services/platform/files does after a day.
func (w *fixture) expireUploads() {
	time.Sleep(time.Minute)
	for _, e := range w.entries(nil) {
		job, _ := schema.Holder(e.Row)
		if e.Key.Family == schema.FamilyFile && !schema.IsSet(e.Row, schema.FieldKept) && !slices.Contains(w.rows.Keys(schema.FamilyJob), job) {
			w.write(store.Mutation{Key: e.Key, Op: store.Remove})
		}
	}
	time.Sleep(time.Minute)
}

// addDetailedPosts gives ann posts with every field, versions that differ in every detail, and a scheduled post.
func (w *fixture) addDetailedPosts(p population) {
	ctx, ann, tomorrow := w.t.Context(), p.ann, time.Now().UTC().Add(24*time.Hour)
	const wav = "RIFF\x2c\x01\x00\x00WAVEfmt \x10\x00\x00\x00\x01\x00\x01\x00\x40\x1f\x00\x00\x40\x1f\x00\x00\x01\x00\x08\x00data\x08\x01\x00\x00" // 264 samples
	song, err := p.media.Upload(ctx, ann, strings.NewReader(wav+strings.Repeat("\x80", 264)), "a song")
	w.must(err)
	w.ok(p.media.Update(ctx, ann, song.ID, social.MediaChange{Focus: &social.Focus{X: 0.5}, Thumbnail: w.picture(p, "")}))
	w.post(ann, social.NewPost{Media: []string{song.ID}, Visibility: social.Unlisted, Language: "en", QuotePolicy: social.QuoteNobody, ReplyPolicy: social.ReplyMentioned, LocalOnly: true})

	poll, early := &social.NewPoll{Options: []string{"a", "b"}, EndsAt: tomorrow}, w.picture(p, "early")
	post := w.post(ann, social.NewPost{Text: "one", ContentWarning: "first", Poll: poll, Data: `{"km":1}`})
	for _, patch := range []social.PostPatch{
		{Text: new("two"), ContentWarning: new("second"), Media: &[]string{early}, Data: new(social.Data(`{"km":2}`))},
		{Text: new("three"), ContentWarning: new("third"), Media: &[]string{w.picture(p, "late"), early}},
	} {
		time.Sleep(time.Second)
		w.ok(w.posts.Revise(ctx, ann, post, patch))
	}

	poll.Duration = time.Hour
	n, err := w.posts.Check(ctx, ann, social.NewPost{
		Text: "later, @bob", Visibility: social.Followers, To: []string{p.bob.User}, ReplyTo: post, ContentWarning: "soon", Poll: poll, Media: []string{w.picture(p, "scheduled")},
		Data: `{"km":3}`,
	}, tomorrow)
	w.must(err)
	payload, err := social.JSON(schema.PendingPost(n))
	w.must(err)
	w.ok(jobs.New(jobs.Config{Rows: w.rows}).Order(ctx, ann, social.NewJob{Queue: social.PostsQueue, RunAt: tomorrow, Payload: payload}, n.Media))
}

// changeSettings leaves none of ann's settings at its default.
func (w *fixture) changeSettings(p population) {
	ctx, ann, on := w.t.Context(), p.ann, new(true)
	u, err := w.users.Update(ctx, ann, ann.User, social.UserPatch{
		DisplayName: new("Ann"), Bio: new("tea"), Header: new("https://example.org/h"), Fields: &[]social.ProfileField{{Name: "web", Value: "example.org"}},
		Locked: on, Unsearchable: on, Undiscoverable: on, Unindexed: on, PrivateFollows: on, Bot: on,
		Data: new(social.Data(`{"cups":2}`)),
	})
	w.must(err)
	w.must(p.media.SetPictureFrom(ctx, ann, u, "avatar", w.picture(p, "")))
	w.write(schema.Set(schema.Credential(ann.User), schema.Text(schema.FieldEmail, "ann@example.org")))
	w.ok(w.users.SetPostingDefaults(ctx, ann, ann.User, social.PostingDefaultsPatch{
		Visibility: new(social.Unlisted), Language: new("de"), QuotePolicy: new(social.QuoteFollowers), ReplyPolicy: new(social.ReplyFollowers), Sensitive: on, LocalOnly: on,
	}))
	w.must(w.users.MuteWords(ctx, ann, ann.User, []string{"golf"}))
	kept, words := &filters.Service{Rows: w.rows, Now: time.Now}, schema.MutedWordsFilter(ann.User)
	words.Action = social.FilterWarn
	w.must(kept.Import(ctx, ann, social.ContentFilter{FilterRule: words, MutedWords: true}))
	w.ok(kept.Create(ctx, ann, social.NewContentFilter{
		Title: "wine", Contexts: social.FilterContexts(), ExpiresIn: 86400, Keywords: []social.FilterKeyword{{Keyword: "merlot", WholeWord: true}},
	}))
	w.ok(w.lists().Create(ctx, ann, social.NewList{Title: "close", RepliesPolicy: social.RepliesNone, Exclusive: true}))
	w.must(w.graph.MuteWith(ctx, ann, ann.User, p.bob.User, social.MuteOptions{ExpiresAt: new(time.Now().Add(24 * time.Hour)), KeepNotifications: true}))
	inbox, drop := notify.New(notify.Config{Rows: w.rows, Users: w.users}), social.PolicyDrop
	w.ok(inbox.Prefer(ctx, ann, social.NotificationPreferences{Like: social.NotifyOff, Repost: social.NotifyFollowing}))
	w.ok(inbox.SetPolicy(ctx, ann, social.NotificationPolicy{NotFollowing: drop, NotFollowers: drop, NewAccounts: drop, PrivateMentions: drop, LimitedAccounts: drop}))
}
