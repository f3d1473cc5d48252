package federation_test

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/federation/activitypub"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
)

func TestPeopleMoveInAndOut(t *testing.T) {
	inboundCases(t, sharded,
		(*inboundWorld).membersFollowARemoteAccountThatMoves,
		(*inboundWorld).aRedirectAloneMovesNobody,
		(*inboundWorld).aRemoteAccountMovesToAMemberWhoNamesIt,
		(*inboundWorld).csvFilesAreImportedInAJobAndExportedAgain,
		(*inboundWorld).anArchiveIsImportedWithoutTellingAnybody,
		(*inboundWorld).aMemberMovesOut,
	)
}

func inboundMove(from *fediverse.Account, to string) inboundDoc {
	return inboundWith(from.Activity("Move", from.URI), "target", to)
}

func alsoKnownAs(a *fediverse.Account, uri string) {
	a.Actor["alsoKnownAs"] = []string{uri}
	a.Publish(a.Actor)
}

func (w *inboundWorld) membersFollowARemoteAccountThatMoves() {
	old, next, thief := w.followed("old"), w.known("next"), w.known("thief")
	w.Succeeds(w.ada.FollowWith(w.ctx, idOf(old), client.FollowPatch{HideReposts: new(true)}))
	list := mustValue(w.ada.CreateList(w.ctx, client.NewList{Title: "friends"}))
	w.Succeeds(w.ada.AddToList(w.ctx, list.ID, idOf(old)))
	w.Succeeds(w.bob.BlockUser(w.ctx, client.Me, idOf(old)))
	alsoKnownAs(thief, old.URI)
	w.send(thief, inboundWith(thief.Activity("Move", old.URI), "target", thief.URI))
	w.send(old, inboundMove(old, next.URI))
	w.Equal("true 0 0", w.relation(old).Following, len(next.Inbox()), len(thief.Inbox()))

	alsoKnownAs(next, old.URI)
	w.send(old, inboundMove(old, next.URI))
	w.send(next, next.Activity("Accept", w.got(next, "Follow").ID))
	w.got(old, "Undo")
	w.Equal("false true true", w.relation(old).Following, w.relation(next).Following, w.relation(next).HideReposts)
	w.Equal("true", mustValue(w.bob.Relation(w.ctx, client.Me, idOf(next))).Blocking)
	members := mustValue(w.ada.ListMembers(w.ctx, list.ID, firstPage)).Items
	w.Equal("1 "+next.Address, len(members), members[0].Username)
	w.has(w.appDo(200, "ada", "GET", "/api/v1/accounts/"+idOf(old), ""), `"moved":{"id":"`+idOf(next))
	w.Refused(403, "has moved")(w.ada.Follow(w.ctx, client.Me, idOf(old)))
}

func (w *inboundWorld) aRedirectAloneMovesNobody() {
	old, next := w.followed("old"), w.stranger("next")
	alsoKnownAs(next, old.URI)
	w.send(old, old.Activity("Update", inboundWith(old.Actor, "movedTo", next.URI)))
	w.Equal(idOf(next)+" true 0", w.profile(old).MovedTo, w.relation(old).Following, len(next.Inbox()))
	w.send(old, old.Activity("Update", old.Actor))
	w.Equal("", w.profile(old).MovedTo)
}

func (w *inboundWorld) aRemoteAccountMovesToAMemberWhoNamesIt() {
	old, bob := w.followed("bob"), mustValue(w.bob.Account(w.ctx, client.Me))
	uri := inboundBase + "/ap/users/" + bob.ID
	follows := func() bool { return mustValue(w.ada.Relation(w.ctx, client.Me, bob.ID)).Following }
	w.send(old, inboundMove(old, uri))
	w.Equal("false", follows())
	w.Refused(422, "no account was found")(w.bob.SetAliases(w.ctx, client.Me, "@nobody@"+old.Host))
	w.Refused(403, "own account")(w.ada.SetAliases(w.ctx, "@bob", "@"+old.Address))
	w.Succeeds(w.bob.SetAliases(w.ctx, client.Me, "@"+old.Address))
	w.replies(200, `"alsoKnownAs":["`+old.URI+`"]`, inboundGet(uri))
	w.send(old, inboundMove(old, uri))
	w.Equal("true false", follows(), w.relation(old).Following)
}

func (w *inboundWorld) aMemberMovesOut() {
	fan, next := w.follower("fan"), w.stranger("ada")
	w.Succeeds(w.bob.Follow(w.ctx, client.Me, "@ada"))
	move := social.Move{To: "@" + next.Address, Password: "a long password"}
	w.Refused(422, "add @ada@"+inboundHost+" to the aliases")(w.ada.Move(w.ctx, client.Me, move))
	alsoKnownAs(next, w.adaURI)
	w.Refused(403, "password")(w.ada.Move(w.ctx, client.Me, social.Move{To: move.To, Password: "a wrong password"}))
	w.Succeeds(w.ada.Move(w.ctx, client.Me, move))
	w.Crash(3)
	w.Settle()
	sent := w.got(fan, "Move")
	w.Equal(w.adaURI+" "+next.URI, sent.Object.ID, sent.Target)
	w.replies(200, `"movedTo":"`+next.URI, inboundGet(w.adaURI))
	w.got(next, "Follow")
	w.Equal("false", mustValue(w.bob.Relation(w.ctx, client.Me, "@ada")).Following)
	w.got(w.follower("late"), "Reject")

	w.Succeeds(w.ada.CancelMove(w.ctx, client.Me))
	w.got(w.follower("later"), "Accept")
}

// imports runs an import job of a member, and returns it with the progress that it has shown.
func (w *inboundWorld) imports(as *client.Client, kind string, file []byte) (job social.Job, done social.Imported, progress social.JobProgress) {
	w.T.Helper()
	job = mustValue(as.StartImport(w.ctx, client.Me, kind, "", bytes.NewReader(file)))
	w.Eventually("the import ends", func() error {
		if job = mustValue(as.GetJob(w.ctx, job.ID)); job.Progress != nil {
			progress = *job.Progress
		}
		return json.Unmarshal(job.Result, &done)
	})
	return job, done, progress
}

func (w *inboundWorld) csvFilesAreImportedInAJobAndExportedAgain() {
	w.Join("eve")
	eve, far, hanging := w.As("eve", 0), w.stranger("zoe"), w.stranger("hanging")
	w.fedi.Serve(hanging.Host, http.HandlerFunc(inboundHang))
	const header = "Account address,Show boosts,Notify on new posts,Languages\n"
	follows, failures := header+far.Address+",false,true,\"de, en\"\n", hanging.Address+",true,false,\nnonsense!,true,false,\n"
	job, done, progress := w.imports(eve, "", []byte(follows+failures))
	w.Equal("1 2 3", done.Following, done.FailedRows, progress.Total)
	w.Equal("[{3 "+hanging.Address+" there is no such account, or its server did not answer} {4 nonsense! not an address like ada@example.org}]", done.Failed)
	var file bytes.Buffer
	w.Succeeds(eve.LoadImportFailures(w.ctx, client.Me, job.ID, &file))
	w.Equal(strings.TrimSpace(header+failures), &file)
	w.send(far, far.Activity("Accept", w.got(far, "Follow").ID))

	for kind, rows := range map[string]string{
		"following": follows, "lists": "abroad," + far.Address + "\n", "blocks": w.stranger("rude").Address + "\n", "domains": "spam.example\n",
		"mutes": "Account address,Hide notifications\nbob@" + inboundHost + ",false\n", "bookmarks": fmt.Sprintln(far.Publish(far.Note("worth keeping"))["id"]),
	} {
		_, done, _ := w.imports(eve, kind, []byte(rows))
		file.Reset()
		w.Succeeds(eve.Export(w.ctx, client.Me, kind, &file))
		w.Equal("[] "+strings.TrimSpace(rows), done.Skipped, &file)
	}
}

func (w *inboundWorld) anArchiveIsImportedWithoutTellingAnybody() {
	old, other, fan := w.stranger("ada"), w.stranger("other"), w.follower("fan")
	bob := inboundBase + "/ap/users/" + mustValue(w.bob.Account(w.ctx, client.Me)).ID
	parent := other.Publish(inboundWith(other.Note("a question"), "published", "1998-01-01T00:00:00Z"))
	dated := func(day int, html string, pairs ...any) inboundDoc {
		return inboundWith(old.Note(html), append(pairs, "published", fmt.Sprintf("1999-03-%02dT10:00:00Z", day))...)
	}
	first := dated(1, "<p>first</p>", "summary", "careful", "attachment", []inboundDoc{{"type": "Document", "url": "/media_attachments/files/1/original/a.png", "name": "noise"}})
	var items []inboundDoc
	for _, note := range []inboundDoc{
		dated(2, "second", "inReplyTo", first["id"], "to", old.Followers, "cc", activitypub.Public), first,
		dated(3, `<a class="mention" href="`+other.URI+`">@other</a> an answer`, "inReplyTo", parent["id"], "tag", inboundMention(other.URI)),
		dated(4, "for followers", "to", old.Followers, "cc", nil), dated(5, "@bob in private", "to", bob, "cc", nil, "tag", inboundMention(bob)),
	} {
		items = append(items, old.Activity("Create", note))
	}
	var archive bytes.Buffer
	z := zip.NewWriter(&archive)
	for name, content := range map[string][]byte{
		"outbox.json":    fediverse.JSON(inboundDoc{"orderedItems": append(items, inboundBoost(old, parent["id"]))}),
		"bookmarks.json": fediverse.JSON(inboundDoc{"orderedItems": []any{parent["id"], first["id"]}}), "likes.json": fediverse.JSON(inboundDoc{"orderedItems": []any{parent["id"]}}),
		"actor.json": fediverse.JSON(inboundWith(old.Actor, "name", "Ada L.", "icon", inboundDoc{"url": "avatar.png"})),
		"avatar.png": noisyPicture(8), "media_attachments/files/1/original/a.png": noisyPicture(8),
	} {
		w.Succeeds(mustValue(z.Create(name)).Write(content))
	}
	w.Succeeds(z.Close())
	notified := len(mustValue(w.bob.Notifications(w.ctx, firstPage, client.NotificationOptions{Ungrouped: true})).Items)
	_, done, _ := w.imports(w.ada, "", archive.Bytes())
	w.Equal("5 2 2 true true [{repost not-importable 1 6 reposting would notify the author} {like not-importable 1 1 liking would notify the author}]", done.Posts, done.Files, done.Bookmarks, done.Profile, done.Complete, done.Skipped)
	w.Settle()

	posts := mustValue(w.ada.UserPosts(w.ctx, client.Me, firstPage)).Items
	var got []string
	for _, p := range posts {
		got = append(got, fmt.Sprint(p.CreatedAt.Format(time.DateOnly), " ", p.Visibility, " ", p.Text))
	}
	w.Equal("1999-03-05 direct @bob in private, 1999-03-04 followers for followers, 1999-03-03 public @"+other.Address+" an answer, 1999-03-02 unlisted second, 1999-03-01 public first", strings.Join(got, ", "))
	w.Equal(posts[4].ID+" "+w.idOf(parent)+" careful noise", posts[3].ReplyTo, posts[2].ReplyTo, posts[4].ContentWarning, posts[4].Media[0].Description)
	after := mustValue(w.bob.Notifications(w.ctx, firstPage, client.NotificationOptions{Ungrouped: true}))
	w.Equal(fmt.Sprint("0 ", notified), len(other.Inbox())+len(old.Inbox()), len(after.Items))
	for _, d := range fan.Inbox() {
		if !d.Activity.Is("Accept") && !d.Activity.Object.IsActor() {
			w.T.Errorf("a follower got %s", d.Request.Body)
		}
	}
	_, done, _ = w.imports(w.ada, "", archive.Bytes())
	w.Equal("0 1", done.Posts, done.Files)
}
