package main

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"fmt"
	"image"
	"image/png"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/federation/activitypub"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
	"grapevine/testnet/testenv"
)

// fedifyStory is what happens between ada, a member of a cluster, and fay and cal, whose server is made with Fedify.
type fedifyStory struct {
	t        *testing.T
	cluster  *publicCluster
	fedify   *fedify
	ada      *client.Client
	me       client.SignedUp
	adaURI   string
	fay, cal remoteAccount
	picture  []byte       // of 30 by 20 pixels
	expected map[int]bool // the places in Fedify's inbox of the activities that were waited for
}

type remoteAccount struct{ name, id, uri, address string }

func TestFiveNodesFederateWithFedifyWhileOneIsKilled(t *testing.T) {
	testenv.RequireFull(t)
	_, noNode := exec.LookPath("node")
	if _, err := os.Stat(filepath.Join(fedifyModules, ".package-lock.json")); err != nil || noNode != nil {
		t.Skip("needs Node.js and Fedify")
	}
	t.Parallel()
	s := newFedifyStory(t)
	s.discovery()
	s.follows()
	tallyArrives := s.polls()
	s.postsToFedify()
	s.postsFromFedify()
	s.nodeDiesWhilePostsAreUnderWay()
	s.editsAndDeletions()
	s.likesRepostsAndPins()
	s.threads()
	s.quotes()
	s.profiles()
	s.followRequests()
	tallyArrives()
	s.blocks()
	s.accountDeletions()
	s.everySignatureWasAccepted()
	s.is("the hosts outside that Fedify asked for", s.run("refusedHosts", nil), array{})
}

func newFedifyStory(t *testing.T) *fedifyStory {
	a := must(fediverse.NewAuthority(t.TempDir()))(t)
	s := &fedifyStory{t: t, fedify: startFedify(t, a), cluster: startPublicCluster(t, a), expected: map[int]bool{}}
	s.fedify.await(t)
	var file bytes.Buffer
	s.ok(png.Encode(&file, image.NewGray(image.Rect(0, 0, 30, 20))))
	s.picture = file.Bytes()
	s.fedify.HandleFunc("/picture.png", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(s.picture) })
	account := func(name string) remoteAccount {
		uri := s.fedify.origin + "/users/" + name
		return remoteAccount{name, social.RemoteID(uri), uri, name + "@" + s.fedify.host}
	}
	s.fay, s.cal = account("fay"), account("cal")

	must(s.cluster.operator.ChangeSettings(t.Context(), social.SettingsPatch{Federation: new(social.FederationOpen)}))(t)
	must(s.cluster.operator.PutEmoji(t.Context(), "grape", bytes.NewReader(s.picture)))(t)
	s.me = must(s.cluster.client("").SignUp(t.Context(), client.SignUp{Username: "ada", Password: "a long password", Key: rand.Text()}))(t)
	s.ada, s.adaURI = s.cluster.client(s.me.Session.Token), s.cluster.origin+"/ap/users/"+s.me.ID
	for _, n := range s.cluster.nodes {
		s.becomes("a node's mode and emoji", array{social.FederationOpen, 1}, func() any {
			settings, _ := client.New(n.URL()).Settings(t.Context())
			emoji, _ := client.New(n.URL()).Emoji(t.Context())
			return array{settings.Federation, len(emoji.Items)}
		})
	}
	return s
}

func (s *fedifyStory) discovery() {
	ctx := s.t.Context()
	old := s.post(client.NewPost{Text: "before anyone came"})
	s.ok(s.ada.Pin(ctx, old.ID))
	s.post(client.NewPost{Text: "stays here", LocalOnly: true})
	actor := doc{
		"type": "Person", "id": s.adaURI, "username": "ada", "url": s.cluster.origin + "/@ada", "keyOwner": s.adaURI, "locked": false, "discoverable": true,
		"sharedInbox": s.cluster.origin + "/ap/inbox", "outbox": s.adaURI + "/outbox", "featured": s.adaURI + "/featured",
		"followers": s.adaURI + "/followers", "following": s.adaURI + "/following",
	}
	s.finds(s.fay, "acct:ada@"+s.cluster.host, actor)
	s.finds(s.cal, s.cluster.origin+"/@ada", actor)
	s.finds(s.fay, s.cluster.origin+"/ap/actor", doc{"type": "Application", "keyOwner": s.cluster.origin + "/ap/actor"})
	note := doc{"type": "Note", "id": s.uri(old), "content": "<p>before anyone came</p>"}
	s.finds(s.cal, s.cluster.origin+"/@ada/"+old.ID, note)
	s.finds(s.fay, s.adaURI+"/outbox", doc{"items": array{doc{"type": "Create", "object": note}}})
	s.finds(s.fay, s.adaURI+"/featured", doc{"items": array{note}})

	pinned := s.write(s.fay, doc{"content": "pinned"})
	s.write(s.fay, doc{"content": "recent"})
	s.run("setProfile", doc{"from": "fay", "pinned": array{pinned}})
	s.is("the account at fay's address", s.search("@"+s.fay.address), array{s.fay.id})
	s.is("the account at cal's URI", s.search(s.cal.uri), array{s.cal.id})
	s.becomes("fay's posts", array{"recent", "pinned"}, func() any { return texts(s.ada.UserPosts(ctx, s.fay.id, social.PageRequest{})) })
	s.becomes("fay's pins", array{"pinned"}, func() any { return texts(s.ada.Pins(ctx, s.fay.id)) })
	found := s.search(s.write(s.cal, doc{"content": "found by its URI"}))
	s.shows(fmt.Sprint(found[0]), doc{"text": "found by its URI", "author": s.cal.id})
}

func (s *fedifyStory) follows() {
	s.receives(doc{"type": "Accept", "actor": s.adaURI, "object": s.send(s.fay, "Follow", s.adaURI)})
	s.ok(s.ada.Follow(s.t.Context(), s.me.ID, s.fay.id))
	s.send(s.fay, "Accept", s.receives(doc{"type": "Follow", "actor": s.adaURI, "object": s.fay.uri}))
	s.relates(s.fay, social.Relation{Following: true, FollowedBy: true})
	for _, collection := range []string{"/followers", "/following"} {
		s.finds(s.cal, s.adaURI+collection, doc{"totalItems": 1, "items": array{doc{"id": s.fay.uri}}})
	}
}

// polls returns the wait for a tally, which is sent only after some seconds.
func (s *fedifyStory) polls() (tallyArrives func()) {
	ends := time.Now().Add(time.Hour)
	ours := s.post(client.NewPost{Text: "which?", Poll: &social.NewPoll{Options: []string{"red", "white", "rosé"}, Multiple: true, EndsAt: ends}})
	s.receives(created(doc{"type": "Question", "id": s.uri(ours), "anyOf": array{"red: 0", "white: 0", "rosé: 0"}, "endTime": ends.UnixMilli()}))
	for _, choice := range []string{"red", "rosé"} {
		s.send(s.fay, "Create", s.write(s.fay, doc{"name": choice, "inReplyTo": s.uri(ours), "to": array{s.adaURI}}))
	}
	s.shows(ours.ID, doc{"poll": doc{"voters": 1, "options": array{doc{"votes": 1}, doc{"votes": 0}, doc{"votes": 1}}}})

	question := doc{"type": "Question", "content": "tea?", "options": doc{"no": 0, "yes": 2}}
	uri, id := s.shares(question)
	s.shows(id, doc{"poll": doc{"voters": 2, "options": array{doc{"text": "no", "votes": 0}, doc{"text": "yes", "votes": 2}}}})
	s.ok(s.ada.Vote(s.t.Context(), id, 0))
	s.receives(created(doc{"type": "Note", "name": "no", "inReplyTo": uri, "attributedTo": s.adaURI, "to": array{s.fay.uri}}))
	question["id"], question["options"] = uri, doc{"no": 4, "yes": 2}
	s.send(s.fay, "Update", s.write(s.fay, question))
	s.shows(id, doc{"edited_at": nil, "poll": doc{"voters": 6, "options": array{doc{"votes": 4}, doc{"votes": 2}}}})
	return func() {
		s.receives(doc{"type": "Update", "object": doc{"id": s.uri(ours), "anyOf": array{"red: 1", "white: 0", "rosé: 1"}, "voters": 1}})
	}
}

func (s *fedifyStory) postsToFedify() {
	picture := must(s.ada.Upload(s.t.Context(), bytes.NewReader(s.picture), "a grey vine"))(s.t)
	p := s.post(client.NewPost{Text: "1 < 2 @" + s.cal.address + " #wine :grape:", ContentWarning: "drink", Language: "de-CH", Media: []string{picture.ID}})
	followers := s.adaURI + "/followers"
	s.receives(created(doc{
		"type": "Note", "id": s.uri(p), "url": s.cluster.origin + "/@ada/" + p.ID, "attributedTo": s.adaURI, "published": p.CreatedAt.UnixMilli(),
		"to": array{activitypub.Public}, "cc": array{followers, s.cal.uri}, "summary": "drink", "sensitive": true, "language": "de-CH", "canQuote": array{activitypub.Public},
		"tags": array{
			doc{"type": "Emoji", "name": ":grape:", "icon": s.cluster.origin + must(s.ada.Emoji(s.t.Context()))(s.t).Items[0].URL},
			doc{"type": "Mention", "name": "@" + s.cal.address, "href": s.cal.uri},
			doc{"type": "Hashtag", "name": "#wine", "href": s.cluster.origin + "/tags/wine"},
		},
		"attachments": array{doc{"url": s.cluster.origin + picture.URL, "mediaType": picture.Type, "name": "a grey vine", "width": 30, "height": 20}},
	}))

	unlisted := s.post(client.NewPost{Text: "unlisted", Visibility: social.Unlisted})
	private := s.post(client.NewPost{Text: "followers", Visibility: social.Followers})
	direct := s.post(client.NewPost{Text: "@" + s.cal.address + " direct", Visibility: social.Direct})
	s.receives(created(doc{"id": s.uri(unlisted), "to": array{followers}, "cc": array{activitypub.Public}}))
	s.receives(created(doc{"id": s.uri(private), "to": array{followers}, "cc": array{}}))
	s.receives(created(doc{"id": s.uri(direct), "to": array{s.cal.uri}, "cc": array{}}))
	s.finds(s.fay, s.uri(private), doc{"content": "<p>followers</p>"})
	s.finds(s.cal, s.uri(direct), doc{"id": s.uri(direct)})
	for _, fetch := range []exchange{{"GET", "/ap/posts/" + private.ID, true, http.StatusOK}, {"GET", "/ap/posts/" + direct.ID, false, http.StatusOK}} {
		s.is(fmt.Sprintf("there was a fetch %+v", fetch), slices.Contains(s.cluster.exchanges(), fetch), true)
	}
	s.is("a post for followers, to a stranger", s.run("lookUp", doc{"from": "cal", "id": s.uri(private)}), doc{"type": nil})
	s.is("a direct post, to a follower", s.run("lookUp", doc{"from": "fay", "id": s.uri(direct)}), doc{"type": nil})
}

func (s *fedifyStory) postsFromFedify() {
	picture, followers := s.fedify.origin+"/picture.png", s.fay.uri+"/followers"
	mention := doc{"@ada@" + s.cluster.host: s.adaURI}
	_, id := s.shares(doc{
		"content": `<p>1 &lt; 2 <a href="` + s.adaURI + `">@ada</a></p><p>#tea :leaf:</p>`, "summary": "drink", "language": "fr",
		"mentions": mention, "hashtags": array{"#tea"}, "emoji": doc{":leaf:": picture}, "images": doc{"a grey cup": picture},
	})
	s.shows(id, doc{
		"text": "1 < 2 @ada\n\n#tea :leaf:", "visibility": "public", "content_warning": "drink", "language": "fr", "mentions": array{s.me.ID}, "tags": array{"tea"},
		"media": array{doc{"description": "a grey cup"}}, "origin": doc{"emoji": array{doc{"shortcode": "leaf"}}},
	})
	p := must(s.ada.GetPost(s.t.Context(), id))(s.t)
	s.loadsPicture(p.Media[0].URL)
	s.loadsPicture(p.Origin.Emoji[0].URL)

	for visibility, audience := range map[social.Visibility]doc{
		social.Unlisted:  {"to": array{followers}, "cc": array{activitypub.Public}},
		social.Followers: {"to": array{followers}},
		social.Direct:    {"to": array{s.adaURI}, "mentions": mention},
	} {
		audience["content"] = visibility
		_, id := s.shares(audience)
		s.shows(id, doc{"text": visibility, "visibility": visibility})
		_, err := s.cluster.client("").GetPost(s.t.Context(), id)
		s.is(fmt.Sprint("a visitor finds no post that is ", visibility), client.StatusOf(err) == http.StatusNotFound, !visibility.Open())
	}
	for _, kind := range []string{"Article", "Video", "Event"} {
		uri, id := s.shares(doc{"type": kind, "name": "A title", "content": "<p>About it</p>"})
		s.shows(id, doc{"text": "A title\n\nAbout it\n\n" + uri})
	}
}

func (s *fedifyStory) nodeDiesWhilePostsAreUnderWay() {
	var ours, theirs []string
	for i := range 4 {
		theirs = append(theirs, s.write(s.fay, doc{"content": fmt.Sprint("under way ", i)}))
		s.send(s.fay, "Create", theirs[i])
		ours = append(ours, s.uri(s.post(client.NewPost{Text: fmt.Sprint("under way ", i)})))
		if victim := s.cluster.nodes[1]; i == 2 {
			s.ok(s.cluster.processes.Kill(victim))
			s.cluster.remove(victim.HTTP)
		}
	}
	for i := range ours {
		s.receives(created(doc{"id": ours[i]}))
		s.copyOf(s.fay, theirs[i])
	}
}

func (s *fedifyStory) editsAndDeletions() {
	ours := s.post(client.NewPost{Text: "a tpyo"})
	s.receives(created(doc{"id": s.uri(ours)}))
	edited := must(s.ada.EditPost(s.t.Context(), ours.ID, client.PostPatch{Text: "a typo"}))(s.t)
	s.receives(doc{"type": "Update", "object": doc{"id": s.uri(ours), "content": "<p>a typo</p>", "updated": edited.EditedAt.UnixMilli()}})
	s.ok(s.ada.DeletePost(s.t.Context(), ours.ID))
	s.receives(doc{"type": "Delete", "object": s.uri(ours)})

	uri, id := s.shares(doc{"content": "a mitsake"})
	s.send(s.fay, "Update", s.write(s.fay, doc{"id": uri, "content": "a mistake"}))
	s.shows(id, doc{"text": "a mistake"})
	s.send(s.fay, "Delete", uri)
	s.shows(id, doc{"status": http.StatusNotFound})
}

func (s *fedifyStory) likesRepostsAndPins() {
	ctx := s.t.Context()
	ours := s.post(client.NewPost{Text: "like me"})
	like, repost := s.send(s.cal, "Like", s.uri(ours)), s.send(s.fay, "Announce", s.uri(ours))
	s.shows(ours.ID, doc{"counts": doc{"likes": 1, "reposts": 1}})
	s.send(s.cal, "Undo", like)
	s.send(s.fay, "Undo", repost)
	s.shows(ours.ID, doc{"counts": doc{"likes": 0, "reposts": 0}})

	uri, id := s.shares(doc{"content": "and me"})
	s.ok(s.ada.Like(ctx, id))
	s.ok(s.ada.Repost(ctx, id, ""))
	like, repost = s.receives(doc{"type": "Like", "object": uri}), s.receives(doc{"type": "Announce", "object": uri, "to": array{activitypub.Public}})
	s.finds(s.cal, repost, doc{"type": "Announce", "actor": s.adaURI, "object": uri})
	s.ok(s.ada.Unlike(ctx, id))
	s.ok(s.ada.Unrepost(ctx, id))
	s.receives(undone("Like", like))
	s.receives(undone("Announce", repost))

	s.ok(s.ada.Pin(ctx, ours.ID))
	s.receives(doc{"type": "Add", "object": s.uri(ours), "target": s.adaURI + "/featured"})
	s.ok(s.ada.Unpin(ctx, ours.ID))
	s.receives(doc{"type": "Remove", "object": s.uri(ours), "target": s.adaURI + "/featured"})
	s.send(s.fay, "Add", uri, doc{"target": s.fay.uri + "/featured"})
	s.shows(id, doc{"pinned": true})
	s.send(s.fay, "Remove", uri, doc{"target": s.fay.uri + "/featured"})
	s.shows(id, doc{"text": "and me", "pinned": nil})
}

func (s *fedifyStory) threads() {
	parent, middle := s.write(s.cal, doc{"content": "never sent"}), s.newID()
	below := s.write(s.cal, doc{"content": "nor this", "inReplyTo": middle})
	_, id := s.shares(doc{"id": middle, "content": "sent", "inReplyTo": parent, "replies": array{below}})
	s.becomes("the thread", array{"never sent", "sent", "nor this"}, func() any {
		thread, err := s.ada.Thread(s.t.Context(), id, social.PageRequest{})
		return texts(social.Page[social.Post]{Items: slices.Concat(thread.Ancestors, []social.Post{thread.Post}, thread.Descendants)}, err)
	})
	ours := s.post(client.NewPost{Text: "ada answers", ReplyTo: id})
	s.receives(created(doc{"id": s.uri(ours), "inReplyTo": middle, "replies": s.uri(ours) + "/replies", "tags": array{doc{"type": "Mention", "href": s.fay.uri}}}))
	uri, id := s.shares(doc{"content": "fay answers", "inReplyTo": s.uri(ours)})
	s.shows(id, doc{"reply_to": ours.ID})
	s.finds(s.cal, s.uri(ours)+"/replies", doc{"items": array{doc{"id": uri}}})
}

func (s *fedifyStory) quotes() {
	ours := s.post(client.NewPost{Text: "quote me"})
	quote := s.write(s.fay, doc{"content": "well said", "quote": s.uri(ours)})
	request := s.send(s.fay, "QuoteRequest", s.uri(ours), doc{"instrument": quote})
	id := s.copyOf(s.fay, quote)
	s.shows(id, doc{"quote": ours.ID})
	approval := s.uri(ours) + "/quotes/" + id
	s.receives(doc{"type": "Accept", "object": request, "result": approval})
	s.finds(s.cal, approval, doc{"type": "QuoteAuthorization", "attributedTo": s.adaURI, "interactingObject": quote, "interactionTarget": s.uri(ours)})
	s.ok(s.ada.RevokeQuote(s.t.Context(), ours.ID, id))
	s.receives(doc{"type": "Delete", "object": approval})
	s.finds(s.cal, approval, doc{"type": nil})

	closed := s.uri(s.post(client.NewPost{Text: "do not quote me", QuotePolicy: social.QuoteNobody}))
	s.receives(doc{"type": "Reject", "object": s.send(s.cal, "QuoteRequest", closed, doc{"instrument": s.write(s.cal, doc{"content": "but", "quote": closed})})})

	uri, id := s.shares(doc{"content": "quotable", "canQuote": array{activitypub.Public}})
	ours, approval = s.post(client.NewPost{Text: "indeed", Quote: id}), s.newID()
	request = s.receives(doc{"type": "QuoteRequest", "object": uri, "instrument": doc{"id": s.uri(ours), "quote": uri, "quoteUrl": uri}})
	s.run("authorizeQuote", doc{"from": "fay", "id": approval, "quote": s.uri(ours), "quoted": uri})
	s.send(s.fay, "Accept", request, doc{"result": approval})
	s.receives(doc{"type": "Update", "object": doc{"id": s.uri(ours), "quoteAuthorization": approval}})
	s.shows(ours.ID, doc{"quote": id})
	s.send(s.fay, "Delete", approval)
	s.shows(ours.ID, doc{"text": "indeed", "quote": nil})
}

func (s *fedifyStory) profiles() {
	ctx := s.t.Context()
	avatar := must(s.ada.SetAvatar(ctx, s.me.ID, bytes.NewReader(s.picture)))(s.t).Avatar
	must(s.ada.UpdateUser(ctx, s.me.ID, client.UserPatch{
		DisplayName: new("Ada L."), Bio: new("I grow grapes"), Locked: new(true), Fields: &[]social.ProfileField{{Name: "Likes", Value: "wine"}},
	}))(s.t)
	s.receives(doc{"type": "Update", "object": doc{
		"id": s.adaURI, "name": "Ada L.", "summary": "<p>I grow grapes</p>", "locked": true, "icon": s.cluster.origin + avatar,
		"attachments": array{doc{"type": "PropertyValue", "name": "Likes", "value": "wine"}},
	}})

	s.run("setProfile", doc{"from": "fay", "name": "Fay F.", "summary": "<p>I brew tea</p>", "locked": true, "icon": s.fedify.origin + "/picture.png", "fields": doc{"Likes": "tea"}})
	s.send(s.fay, "Update", s.fay.uri)
	var fay social.User
	s.becomes("fay's profile", doc{"display_name": "Fay F.", "bio": "I brew tea", "locked": true, "fields": array{doc{"name": "Likes", "value": "tea"}}}, func() any {
		account, _ := s.ada.Account(ctx, s.fay.id)
		fay = account.User
		return s.described(fay, nil)
	})
	s.loadsPicture(fay.Avatar)
}

func (s *fedifyStory) followRequests() {
	ctx := s.t.Context()
	calAsks := func() string {
		follow := s.send(s.cal, "Follow", s.adaURI)
		s.relates(s.cal, social.Relation{FollowAsked: true})
		return follow
	}
	follow := calAsks()
	s.ok(s.ada.DeclineFollower(ctx, s.cal.id))
	s.receives(doc{"type": "Reject", "object": follow})
	follow = calAsks()
	s.ok(s.ada.ApproveFollower(ctx, s.cal.id))
	s.receives(doc{"type": "Accept", "object": follow})
	s.ok(s.ada.RemoveFollower(ctx, s.cal.id))
	s.receives(doc{"type": "Reject", "object": follow})
	s.send(s.cal, "Undo", calAsks())
	s.relates(s.cal, social.Relation{})

	adaAsks := func() string {
		s.ok(s.ada.Follow(ctx, s.me.ID, s.cal.id))
		s.relates(s.cal, social.Relation{FollowRequested: true})
		return s.receives(doc{"type": "Follow", "object": s.cal.uri})
	}
	s.send(s.cal, "Reject", adaAsks())
	s.relates(s.cal, social.Relation{})
	follow = adaAsks()
	s.send(s.cal, "Accept", follow)
	s.relates(s.cal, social.Relation{Following: true})
	s.ok(s.ada.Unfollow(ctx, s.me.ID, s.cal.id))
	s.receives(undone("Follow", follow))
	follow = adaAsks()
	s.send(s.cal, "Accept", follow)
	s.relates(s.cal, social.Relation{Following: true})
	s.send(s.cal, "Reject", follow)
	s.relates(s.cal, social.Relation{})
}

func (s *fedifyStory) blocks() {
	s.ok(s.ada.BlockUser(s.t.Context(), s.me.ID, s.cal.id))
	block := s.receives(doc{"type": "Block", "object": s.cal.uri})
	s.receives(doc{"type": "Reject", "object": s.send(s.cal, "Follow", s.adaURI)})
	s.ok(s.ada.UnblockUser(s.t.Context(), s.me.ID, s.cal.id))
	s.receives(undone("Block", block))

	uri := s.write(s.cal, doc{"content": "before the block"})
	s.send(s.cal, "Create", uri)
	id := s.copyOf(s.cal, uri)
	block = s.send(s.cal, "Block", s.adaURI)
	s.shows(id, doc{"status": http.StatusNotFound})
	s.send(s.cal, "Undo", block)
	s.shows(id, doc{"text": "before the block"})
}

func (s *fedifyStory) accountDeletions() {
	s.send(s.cal, "Delete", s.cal.uri)
	s.becomes("cal's profile", doc{"status": http.StatusNotFound}, func() any {
		return s.described(s.ada.Account(s.t.Context(), s.cal.id))
	})
	s.ok(s.ada.DeleteUser(s.t.Context(), s.me.ID, "a long password"))
	s.receives(doc{"type": "Delete", "actor": s.adaURI, "object": s.adaURI})
	s.finds(s.fay, s.adaURI, doc{"type": nil})
}

// everySignatureWasAccepted rules out that something worked only at the second attempt: after a refusal,
// Fedify tries the other kind of signature.
func (s *fedifyStory) everySignatureWasAccepted() {
	posted := func(p *tlsProxy) (kinds array) {
		all := slices.DeleteFunc(p.exchanges(), func(x exchange) bool { return x.method != http.MethodPost })
		slices.SortFunc(all, func(a, b exchange) int { return cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
		for _, x := range slices.Compact(all) {
			kinds = append(kinds, x)
		}
		return kinds
	}
	s.is("the deliveries to Fedify", posted(s.fedify.tlsProxy), array{exchange{"POST", "/inbox", false, http.StatusAccepted}})
	s.is("the deliveries from Fedify", posted(s.cluster.tlsProxy), array{
		exchange{"POST", "/ap/inbox", true, http.StatusAccepted},
		exchange{"POST", "/ap/users/" + s.me.ID + "/inbox", false, http.StatusAccepted},
	})
}
