package federation_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
)

func TestImportsAskOtherServersAndNeverSpeakForThem(t *testing.T) {
	t.Parallel()
	withNeighbours(t, scattered, func(w *neighbours) {
		ada, bob := w.SignUp(0, "ada"), w.SignUp(0, "bob")
		w.SignUp(0, "eve")
		remote, other := w.far.NewAccount("bob"), w.far.NewAccount("carol")
		load := func(who *account, query, file string) (done social.Imported) {
			t.Helper()
			if reply := w.Send(0, who, "POST", "/v1/users/me/import"+query, file); json.Unmarshal(reply.Body.Bytes(), &done) != nil || reply.Code != http.StatusOK {
				t.Fatalf("import: %d %s", reply.Code, reply.Body)
			}
			return done
		}

		// An address on another server is not the member with that name, even if that server is down.
		done := load(ada, "?type=following", "bob@far.example\neve@down.example\n")
		if done.Following != 1 || len(done.Skipped) != 1 || done.Skipped[0].Detail != "eve@down.example" {
			t.Errorf("the import reports %+v", done)
		}
		w.sent("Follow", remote.URI)
		w.answers(ada, "/v1/users/me/following", "items.username")
		w.accept(ada, remote)
		load(ada, "?type=mutes", "eve@tea.example\n")
		w.answers(ada, "/v1/users/me/mutes", "items.username", "eve")
		load(ada, "?type=lists", "abroad,carol@far.example\n")
		theirs := w.create(ada, remote, remote.Note("<p>hello</p>"))
		w.Expect(http.StatusNoContent, 0, ada, "PUT", "/v1/posts/"+theirs.ID+"/like", nil, nil)

		archive := w.Send(0, ada, "GET", "/v1/users/me/export", "").Body.String()
		if want := `"username":"bob@far.example","uri":"` + remote.URI + `"`; !strings.Contains(archive, want) {
			t.Errorf("the export lacks %s:\n%s", want, archive)
		}
		forged := social.Post{ID: social.NewID(1, time.Now().Add(-time.Hour)), Author: theirs.Author, Text: "forged", Visibility: social.Public, Origin: theirs.Origin, LocalOnly: true}
		reply := social.Post{ID: social.NewID(1, time.Now().Add(-time.Minute)), Text: "reply", Visibility: social.Public, ReplyTo: forged.ID}
		for _, p := range []social.Post{forged, reply} {
			archive += `{"type":"post",` + string(schema.Document(p))[1:] + "\n"
		}
		archive += `{"type":"profile","bio":"forged","origin":{"uri":"https://far.example/users/bob","domain":"far.example"}}` + "\n"
		archive += `{"type":"block","id":"` + theirs.Author + `","username":"nobody"}` + "\n"
		if done = load(bob, "", archive); done.Following != 1 || done.Members != 1 || done.Likes != 1 || done.Posts != 2 || done.Blocks != 0 {
			t.Errorf("the import reports %+v", done)
		}
		w.answers(bob, "/v1/users/me/following", "items.username")
		w.answers(bob, "/v1/users/me", "origin")
		w.answers(bob, "/v1/users/me/posts", "items.origin")
		w.answers(bob, "/v1/users/me/posts", "items.local_only", "true", "true")

		result := w.Send(0, simcluster.TheOperator(), "POST", "/v1/bulk", fmt.Sprintf(`{"type":"post","id":"1","author":"@bob@far.example","text":"forged"}
{"type":"post","id":"2","author":%[1]q,"text":"forged"}
{"type":"follow","user":"@bob@far.example","other":"@eve"}
{"type":"like","user":"@bob@far.example","post":%[2]q}
{"type":"follow","user":"@eve","other":%[1]q}
{"type":"post","id":"3","author":"@eve","text":"forged","origin":{"uri":"https://far.example/1"}}
{"type":"user","id":"4","username":"late","created_at":%[3]q}
{"type":"follow","user":"@ada","other":"@bob@far.example"}
{"type":"follow","user":"@ada","other":"@carol@far.example"}
{"type":"post","id":"5","author":"@eve","text":"ours","local_only":1}
{"type":"post","id":"6","author":"@eve","text":"ours too","reply_to":"5"}
`, theirs.Author, theirs.ID, social.TimeOf(theirs.Author).Format(time.RFC3339Nano))).Body.String()
		if want := `"users":0,"follows":1,"posts":2,"likes":0,"unchanged":1,"refused":7`; !strings.Contains(result, want) {
			t.Errorf("the bulk import reports\n%swant %s", result, want)
		}
		w.answers(ada, "/v1/users/@eve/posts", "items.local_only", "true", "true")
		w.sent("Follow", other.URI)
		w.answers(ada, "/v1/users/me/following", "items.username", remote.Address)

		// Keys, jobs and aliases exist by now.
		feed := w.Transfer(http.StatusOK, 0, simcluster.TheOperator(), "GET", "/v1/changes?until=now&after="+client.Beginning, nil, "Accept", "application/x-ndjson")
		seen := feed.Body.String() + archive
		for _, id := range []string{"@" + remote.Address, theirs.ID, ada.ID, theirs.ID + ":@" + remote.Address} {
			e := w.Explained(0, id)
			for _, row := range e.Rows {
				for f := schema.FamilyAlias; f <= schema.FamilyDomainRule; f++ {
					if row.Name == schema.KindOf(f).Name {
						t.Errorf("explaining %s shows %s", id, row.Name)
					}
				}
			}
			if len(e.Rows) == 0 {
				t.Errorf("%s is not explained: %q", id, e.Verdict)
			}
			seen += string(schema.Document(e))
		}
		for _, internal := range []string{"PUBLIC KEY", "/inbox", "#main-key"} {
			if strings.Contains(seen, internal) {
				t.Errorf("the feed, an export or an explanation has %q", internal)
			}
		}
	})
}
