package transfer_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"image"
	"image/png"
	"net/http"
	"net/url"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node"
	"grapevine/node/config"
	"grapevine/node/transfer/tables"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// notCarried lists, for each copy of the data, the account and post fields that it omits, and why.
// A name also covers the fields nested in it.
var notCarried = map[string]map[string]string{
	"any": {
		"post.counts": "follows from likes, reposts and replies", "post.viewer": "depends on the reader", "post.filtered": "depends on the reader", "post.poll.choices": "depends on the reader",
		"post.quoted": "another post", "post.reposted": "another post", "post.reply_to_author": "of another post",
		"post.repost_of": "reposts are copied as such", "post.entities": "follow from the text",
		"post.missing_parent": "is about what has reached this community",
		"user.disabled":       "only for moderators", "user.sensitive": "only for moderators", "user.unconfirmed": "only for moderators",
		"post.card": "is fetched from the link", "user.origin.emoji.category": "other servers send none", "post.origin.emoji.category": "other servers send none",
		"post.media.remote_url": "members' files have none", "post.media.unavailable": "members' files never are",
		"post.media.processing": "only shortly after an upload", "user.verified_links.url": "the page links to the old profile", "user.verified_links.verified_at": "likewise",
	},
	"import": {
		"user.id": "stays", "user.username": "stays", "user.created_at": "stays", "user.role": "is given by others", "user.standing": "is given by others",
		"post.mentions": "an import notifies nobody", "post.to": "an import addresses nobody",
		"user.aliases": "an alias lets followers move, so the owner must name it", "user.moved_to": "is about the old account",
		"user.bio_html": "members write no HTML", "user.fields_html": "members write no HTML", "post.html": "members write no HTML",
		"user.group": "only members import", "user.origin": "only members import", "post.origin": "only members import",
		"post.poll.voters": "reported as skipped", "post.poll.options.votes": "reported as skipped",
	},
	"tables": {"post.poll.closed": "follows from ends_at", "post.media.thumbnail": "preview_url shows it", "user.origin.emoji": "only for display", "post.origin.emoji": "only for display",
		"user.aliases": "only for other servers, to check a move", "post.media.frame_rate": "only for playing"},
	"export": {"user.group": "only members export", "user.origin": "only members export", "post.origin": "only members export",
		"user.bio_html": "members write no HTML", "user.fields_html": "members write no HTML", "post.html": "members write no HTML"},
}

// reassigned lists the fields that get new values on import.
var reassigned = []string{"post.id", "post.author", "post.imported_at", "post.reply_to", "post.quote", "post.media.id", "post.media.url", "post.media.preview_url", "post.media.video_url", "post.media.thumbnail.id"}

func carries(to, field string) bool {
	for name := field; strings.Contains(name, "."); name = name[:strings.LastIndex(name, ".")] {
		if notCarried["any"][name]+notCarried[to][name] != "" {
			return false
		}
	}
	return true
}

// fieldsOf returns the names of the values in the JSON of a type, such as post.media.id.
func fieldsOf(name string, t reflect.Type) (all []string) {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	if !carries("any", name) {
		return nil
	}
	if t.Kind() != reflect.Struct || t == reflect.TypeFor[time.Time]() {
		return []string{name}
	}
	for _, f := range reflect.VisibleFields(t) {
		if member, _, _ := strings.Cut(f.Tag.Get("json"), ","); f.IsExported() && !f.Anonymous && member != "-" {
			all = append(all, fieldsOf(name+"."+member, f.Type)...)
		}
	}
	return all
}

// extractField returns the non-zero values of a field of an object, and the object without them.
func extractField(t *testing.T, object []byte, field string) (values []any, rest []byte) {
	t.Helper()
	var walk func(v any, path []string)
	walk = func(v any, path []string) {
		switch v := v.(type) {
		case []any:
			for _, item := range v {
				walk(item, path)
			}
		case map[string]any:
			if value := v[path[0]]; len(path) > 1 {
				walk(value, path[1:])
			} else if value != nil && !reflect.ValueOf(value).IsZero() {
				values = append(values, value)
				delete(v, path[0])
			}
		}
	}
	var v any
	if err := json.Unmarshal(object, &v); err != nil {
		t.Fatalf("%q: %v", object, err)
	}
	walk(v, strings.Split(field, ".")[1:])
	rest, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return values, rest
}

// TestEveryCopyCarriesEveryField fails for a new account or post field until the account below sets
// it and it survives export, import, the change feed and the tables, or notCarried explains why
// not.
func TestEveryCopyCarriesEveryField(t *testing.T) {
	t.Parallel()
	withNeighbour(t, func(s *simcluster.Simulation, far *fediverse.Server) {
		live := s.Consumer()
		ada, bob, eve := s.SignUp(0, "ada"), s.SignUp(1, "bob"), s.SignUp(2, "eve")
		remote := fillEveryOrigin(s, ada, far)
		fillEveryField(s, ada, bob, func() { live.Read(3, 0) })
		s.Expect(http.StatusOK, 0, ada, "PUT", "/v1/users/me/aliases", social.Aliases{Aliases: []string{"@bob@tea.example"}}, nil)
		s.Expect(http.StatusOK, 0, bob, "PUT", "/v1/users/me/aliases", social.Aliases{Aliases: []string{"@ada@tea.example"}}, nil)
		s.Expect(http.StatusOK, 0, ada, "POST", "/v1/users/me/move", social.Move{To: "@bob@tea.example", Password: "a long password"}, nil)
		s.Converge()
		live.Read(4, 0)
		late := s.Consumer()
		late.Read(2, 0)

		archive := s.Send(1, ada, "GET", "/v1/users/me/export", "").Body.String()
		var done social.Imported
		if w := s.Send(2, eve, "POST", "/v1/users/me/import", archive); json.Unmarshal(w.Body.Bytes(), &done) != nil || w.Code != http.StatusOK {
			t.Fatalf("import: %d %s", w.Code, w.Body)
		}
		if done.Votes != 1 || len(done.Skipped) != 2 || done.Skipped[0].Type != "recipients" || done.Skipped[1].Type != "poll-votes" {
			t.Errorf("the import reports %+v, want ada's vote, and that bob is missing as a recipient and as a voter", done)
		}
		exported := map[string][]byte{}
		for line := range strings.Lines(archive) {
			var l struct{ Type, ID string }
			if json.Unmarshal([]byte(line), &l) == nil && (l.Type == "profile" || l.Type == "post") {
				exported[l.ID] = []byte(line)
			}
		}

		shown := func(who *simcluster.Account) []json.RawMessage {
			var user json.RawMessage
			var posts struct{ Items []json.RawMessage }
			s.Expect(http.StatusOK, 0, who, "GET", "/v1/users/me", nil, &user)
			s.Expect(http.StatusOK, 0, who, "GET", "/v1/users/me/posts", nil, &posts)
			return append(posts.Items, user)
		}
		all, copies := shown(ada), shown(eve)
		if len(copies) != len(all) {
			t.Fatalf("%d of %d were imported", len(copies), len(all))
		}
		for kind, of := range map[string]reflect.Type{social.TypeUser: reflect.TypeFor[social.User](), social.TypePost: reflect.TypeFor[social.Post]()} {
			for _, field := range fieldsOf(kind, of) {
				tried := false
				last := len(all) - 1 // the account
				originals, imported := all[:last], copies[:last]
				switch {
				case strings.HasPrefix(field, kind+".origin."), strings.HasSuffix(field, "html"), field == "user.group":
					originals = []json.RawMessage{remote[kind]}
				case kind == social.TypeUser:
					originals, imported = all[last:], copies[last:]
				}
				for i, original := range originals {
					want, without := extractField(t, original, field)
					if len(want) == 0 {
						continue
					}
					tried = true
					ids, _ := extractField(t, original, kind+".id")
					id := fmt.Sprint(ids[0])
					for to, object := range map[string][]byte{
						"export": exported[id], "import": imported[i], "feed": []byte(live.Objects[kind+" "+id]), "feed from the beginning": []byte(late.Objects[kind+" "+id]),
					} {
						if !carries(to, field) {
							continue
						}
						got, _ := extractField(t, object, field)
						if !reflect.DeepEqual(got, want) && (to != "import" || !slices.Contains(reassigned, field) || len(got) != len(want)) {
							t.Errorf("%s: %s is %v, want %v", to, field, got, want)
						}
					}
					with, err := tables.Rows(kind, original)
					other, _ := tables.Rows(kind, without)
					if carries("tables", field) && (err != nil || slices.EqualFunc(with, other, func(a, b tables.Row) bool { return slices.Equal(a.Values, b.Values) })) {
						t.Errorf("no table has %s: %v", field, err)
					}
				}
				if !tried {
					t.Errorf("fillEveryField does not set %s", field)
				}
			}
		}
	})
}

// withNeighbour runs a test on five nodes at tea.example, which federate with one other server.
func withNeighbour(t *testing.T, test func(*simcluster.Simulation, *fediverse.Server)) {
	fediverse.Key() // outside the bubble, since tests share it
	synctest.Test(t, func(t *testing.T) {
		var network fediverse.Network
		s := simcluster.Layout{Nodes: 5}.Open(t, simcluster.LAN, nil)
		s.Configure = func(cfg *config.Config, deps *node.Deps) {
			cfg.PublicURL, deps.Servers = "https://tea.example", &network
			cfg.FFmpeg = "testdata/ffmpeg" // for a GIF's video_url
		}
		s.Run(func() {
			s.Succeeds(s.Operator().ChangeSettings(t.Context(), social.SettingsPatch{Federation: new(social.FederationOpen)}))
			test(s, network.NewServer("far.example"))
		})
	})
}

// resolve looks up an address or a URL.
func resolve(s *simcluster.Simulation, who *simcluster.Account, query any) (found social.Resolved) {
	s.T.Helper()
	s.Expect(http.StatusOK, 0, who, "GET", "/v1/resolve?q="+url.QueryEscape(query.(string)), nil, &found)
	return found
}

// fillEveryOrigin returns an account and a post of another server, by type, as who sees them.
func fillEveryOrigin(s *simcluster.Simulation, who *simcluster.Account, far *fediverse.Server) map[string]json.RawMessage {
	emoji := []fediverse.Doc{{"type": "Emoji", "name": ":tea:", "icon": fediverse.Doc{"type": "Image", "url": "https://far.example/tea.png"}}}
	author := far.NewAccount("carol")
	note := author.Note("<p><b>:tea:</b></p>")
	author.Actor["summary"], author.Actor["attachment"] = "<b>Carol</b>", fediverse.Doc{"type": "PropertyValue", "name": "Tea", "value": "<i>green</i>"}
	author.Actor["type"], author.Actor["tag"], note["tag"] = "Group", emoji, emoji
	far.Publish(author.Actor)
	far.Publish(note)
	p := resolve(s, who, note["id"]).Post
	return map[string]json.RawMessage{social.TypeUser: schema.Document(resolve(s, who, author.URI).User), social.TypePost: schema.Document(p)}
}

// fillEveryField sets every field of an account and its posts. It calls beforeVotes once the posts
// exist.
func fillEveryField(s *simcluster.Simulation, ada, bob *simcluster.Account, beforeVotes func()) {
	type object = map[string]any
	do := func(who *simcluster.Account, method, path string, body any) string {
		s.T.Helper()
		time.Sleep(5 * time.Millisecond) // posts sort by the millisecond
		text, isText := body.(string)
		if !isText {
			text = string(schema.Document(body))
		}
		w := s.Send(3, who, method, path, text)
		if w.Code >= http.StatusMultipleChoices {
			s.T.Fatalf("%s %s: %d %s", method, path, w.Code, w.Body)
		}
		var made struct{ ID string }
		_ = json.Unmarshal(w.Body.Bytes(), &made) // many replies have no body
		return made.ID
	}
	var picture bytes.Buffer
	if err := png.Encode(&picture, image.NewGray(image.Rect(0, 0, 3, 2))); err != nil {
		s.T.Fatal(err)
	}
	do(ada, "PATCH", "/v1/users/me", object{
		"display_name": "Ada", "bio": "counts", "avatar": "https://example.org/a", "header": "https://example.org/h",
		"fields": []object{{"name": "web", "value": "example.org"}}, "locked": true, "unsearchable": true,
		"undiscoverable": true, "unindexed": true, "private_follows": true, "bot": true,
		"data": object{"shoes": 2},
	})
	earlier := social.Post{ID: social.NewID(1, time.Now().Add(-time.Hour)), Text: "from elsewhere", Visibility: social.Public}
	earlier.Poll = (&social.NewPoll{Options: []string{"was", "were"}, EndsAt: time.Now().Add(-time.Minute)}).Poll()
	do(ada, "POST", "/v1/users/me/import", `{"type":"grapevine-export","version":1}`+"\n"+`{"type":"post",`+string(schema.Document(earlier))[1:])
	theirs := do(bob, "POST", "/v1/posts", object{"text": "theirs"})
	first := do(ada, "POST", "/v1/posts", object{
		"text": "#tea for @bob", "content_warning": "hot", "sensitive": true, "quote": theirs, "language": "en", "quote_policy": "followers", "reply_policy": "followers", "local_only": true,
		"data":  object{"km": 5.2},
		"media": []string{do(ada, "POST", "/v1/media?description=dark", picture.String())},
	})
	const wav = "RIFF\x2c\x01\x00\x00WAVEfmt \x10\x00\x00\x00\x01\x00\x01\x00\x40\x1f\x00\x00\x40\x1f\x00\x00\x01\x00\x08\x00data\x08\x01\x00\x00" // 264 samples
	do(ada, "POST", "/v1/posts", object{"media": []string{do(ada, "POST", "/v1/media", wav+strings.Repeat("\x80", 264))}})
	film := do(ada, "POST", "/v1/media", string(testenv.Must(os.ReadFile("../content/media/testdata/red.m4v"))))
	do(ada, "PATCH", "/v1/media/"+film, object{"focus": object{"x": 0.5, "y": -1}, "thumbnail": do(ada, "POST", "/v1/media", picture.String())})
	do(ada, "POST", "/v1/posts", object{"media": []string{film}})
	do(ada, "POST", "/v1/posts", object{"media": []string{do(ada, "POST", "/v1/media", string(testenv.Must(os.ReadFile("../content/media/pictures/testdata/moving.gif"))))}})
	do(ada, "PATCH", "/v1/posts/"+first, object{"text": "more #tea for @bob"})
	do(ada, "PUT", "/v1/posts/"+first+"/pin", "")
	do(ada, "POST", "/v1/posts", object{"text": "for some", "visibility": "followers", "to": []string{"@bob"}})
	question := object{"options": []string{"green", "black"}, "multiple": true, "ends_at": time.Now().Add(time.Hour)}
	poll := do(ada, "POST", "/v1/posts", object{"text": "which?", "visibility": "unlisted", "reply_to": theirs, "quote": first, "poll": question})
	do(ada, "POST", "/v1/posts", object{"text": "guess", "poll": object{"options": []string{"hot", "cold"}, "hide_totals": true, "ends_at": time.Now().Add(time.Hour)}})
	other := do(bob, "POST", "/v1/posts", object{"text": "and you?", "poll": question})
	s.Converge()
	beforeVotes()
	do(bob, "PUT", "/v1/posts/"+poll+"/vote", object{"choices": []int{0, 1}})
	do(ada, "PUT", "/v1/posts/"+other+"/vote", object{"choices": []int{1}})
	do(simcluster.TheOperator(), "POST", "/v1/moderation/actions", object{"action": "silence", "user": ada.ID, "reason": "loud"})
	do(simcluster.TheOperator(), "PUT", "/v1/users/"+ada.ID+"/role", object{"role": "moderator"})
	time.Sleep(5 * time.Second) // for fan-out
	s.Converge()
}
