package content_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"image"
	"image/png"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// A float64 would change each number of runData.
const (
	runData   = `{"run":9223372036854775807,"km":5.20,"pace":[0.1234567890123456789],"shoe":"datamark"}`
	otherData = `{"run":18446744073709551615}`
)

// awaitData waits until some JSON has data, byte for byte.
func awaitData(s *simcluster.Simulation, where, data string, read func() string) {
	s.T.Helper()
	s.Eventually(where+" has the data", func() error {
		if got := read(); !strings.Contains(got, `"data":`+data) {
			return fmt.Errorf("it has %s", got)
		}
		return nil
	})
}

func awaitDataAt(s *simcluster.Simulation, who *simcluster.Account, path, data string) {
	s.T.Helper()
	awaitData(s, path, data, func() string { return s.Send(1, who, "GET", path, "").Body.String() })
}

func postWithData(s *simcluster.Simulation, who *simcluster.Account, text string, data social.Data) string {
	s.T.Helper()
	var p social.Post
	s.Expect(http.StatusCreated, 0, who, "POST", "/v1/posts", social.NewPost{Text: text, Data: data}, &p)
	return p.ID
}

func setProfileData(s *simcluster.Simulation, who *simcluster.Account, data social.Data) {
	s.T.Helper()
	s.Expect(http.StatusOK, 0, who, "PATCH", "/v1/users/me", social.UserPatch{Data: &data}, nil)
}

const hookURL = "https://example.com/hook"

func awaitDataLive(s *simcluster.Simulation, who *simcluster.Account, data string, act func()) {
	s.T.Helper()
	hook := map[string]any{"url": hookURL, "events": []string{"*"}}
	s.Expect(http.StatusCreated, 1, who, "POST", "/v1/webhooks", hook, nil)
	stream := s.Listen(2, who, "notifications", "")
	defer stream.Stop()
	s.Converge()
	act()
	awaitData(s, "the stream", data, stream.Body)
	awaitData(s, "the webhook", data, func() string { return strings.Join(s.Hooks.Bodies(hookURL), "\n") })
}

func TestDataComesBackWithItsDigitsWhereverItsPostOrProfileDoes(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		setProfileData(s, ada, otherData)
		s.Expect(http.StatusNoContent, 1, bob, "PUT", "/v1/users/me/following/"+ada.ID, nil, nil)
		home := s.Listen(2, bob, "home", "")
		defer home.Stop()
		var id string
		awaitDataLive(s, bob, runData, func() { id = postWithData(s, ada, "a #run with @bob", runData) })
		awaitData(s, "the stream of home", runData, home.Body)
		s.Expect(http.StatusCreated, 1, bob, "POST", "/v1/posts", social.NewPost{Text: "look", Quote: id}, nil)
		for _, path := range []string{
			"/v1/posts/" + id, "/v1/posts/" + id + "/thread", "/v1/timelines/home", "/v1/timelines/public",
			"/v1/timelines/tags/run", "/v1/users/@bob/posts", "/v1/notifications", "/v1/search?q=run",
		} {
			awaitDataAt(s, bob, path, runData)
		}
		for _, path := range []string{"/v1/users/@ada", "/v1/users", "/v1/users/me/following"} {
			awaitDataAt(s, bob, path, otherData)
		}
		s.Converge()
		for _, feed := range []*simcluster.Consumer{s.Consumer(), s.PublicConsumer()} {
			feed.Read(0, 0)
			awaitData(s, "the feed's post", runData, func() string { return feed.Objects["post "+id] })
			awaitData(s, "the feed's user", otherData, func() string { return feed.Objects["user "+ada.ID] })
		}
	})
}

func TestARepeatedOrScheduledPostHasItsData(t *testing.T) {
	simcluster.WithCommunity(t, 3, func(s *simcluster.Simulation) {
		ctx, ada := s.T.Context(), s.As("ada", 0)
		first := testenv.Must(ada.Post(ctx, client.NewPost{Text: "once", Key: "k", Data: runData}))
		again := testenv.Must(s.As("ada", 1).Post(ctx, client.NewPost{Text: "once", Key: "k", Data: otherData}))
		s.Equal(fmt.Sprint(first.ID, " ", runData, " ", runData), again.ID, first.Data, again.Data)

		s.Succeeds(ada.SchedulePost(ctx, client.NewPost{Text: "later", Data: otherData}, time.Now().Add(time.Second)))
		awaitDataAt(s, s.SignUp(0, "eve"), "/v1/users/@ada/posts", otherData)
	})
}

func TestAnEditKeepsReplacesOrRemovesDataAndTheHistoryHasEachVersion(t *testing.T) {
	simcluster.WithCommunity(t, 3, func(s *simcluster.Simulation) {
		ctx, ada := s.T.Context(), s.As("ada", 0)
		id := testenv.Must(ada.Post(ctx, client.NewPost{Text: "a run", Data: runData})).ID
		for _, step := range []struct {
			patch client.PostPatch
			want  client.Data
		}{
			{client.PostPatch{Text: "a long run"}, runData},
			{client.PostPatch{Data: new(client.Data(otherData))}, otherData},
			{client.PostPatch{Data: new(client.Data)}, ""},
		} {
			edited := testenv.Must(ada.EditPost(ctx, id, step.patch))
			if read := testenv.Must(ada.GetPost(ctx, id)); edited.Data != step.want || read.Data != step.want {
				t.Errorf("the edit returns %s, and the post has %s; want %s", edited.Data, read.Data, step.want)
			}
		}
		var versions []client.Data
		for _, v := range testenv.Must(ada.PostHistory(ctx, id, client.PageRequest{})).Items {
			versions = append(versions, v.Data)
		}
		s.Equal(fmt.Sprint([]string{"", otherData, runData, runData}), versions)
	})
}

func TestAProfileGetsDataAtSignUpAndAPatchReplacesOrRemovesIt(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		signUp := client.SignUp{Username: "ada", Password: simcluster.Password, Key: "k", Data: runData}
		ada := &simcluster.Account{}
		for i := range 2 { // the second is a repeat
			made := testenv.Must(s.As("", i).SignUp(s.T.Context(), signUp))
			s.Equal(runData, made.Data)
			ada.Session.Token = made.Session.Token
		}
		for _, step := range [][2]string{
			{`{"bio":"runs"}`, runData}, {`{"data":null}`, runData},
			{`{"data":` + otherData + `}`, otherData}, {`{"data":{}}`, ""},
		} {
			var patched, read social.User
			s.Expect(http.StatusOK, 0, ada, "PATCH", "/v1/users/me", json.RawMessage(step[0]), &patched)
			s.Expect(http.StatusOK, 1, ada, "GET", "/v1/users/me", nil, &read)
			s.Equal(step[1], patched.Data)
			s.Equal(step[1], read.Data)
		}
	})
}

func TestEveryRouteRejectsInvalidDataByItsName(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 1, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		later := time.Now().Add(time.Hour).Format(time.RFC3339)
		routes := [][3]string{
			{"POST", "/v1/posts", `"text":"a run",`},
			{"POST", "/v1/posts", `"text":"a run","publish_at":"` + later + `",`},
			{"PATCH", "/v1/posts/" + s.Post(0, ada, "a run"), ""},
			{"POST", "/v1/users", `"username":"bob","password":"a long password",`},
			{"PATCH", "/v1/users/me", ""},
		}
		const invalid = http.StatusUnprocessableEntity
		for _, c := range []struct {
			data   string
			status int
			says   string
		}{
			{`[1]`, invalid, "object"},
			{`"{}"`, invalid, "object"},
			{`1`, invalid, "object"},
			{`{"a":"` + strings.Repeat("x", social.MaxDataBytes) + `"}`, invalid, "4096 bytes"},
			{`{"a":[[[[[[[[]]]]]]]]}`, invalid, "8 levels"},
			{`{"a":1,"a":2}`, invalid, "same key"},
			{`{"a":"\u0000"}`, invalid, `\u0000`},
			{`{"a":1e400}`, invalid, "number"},
			{"{\"a\":\"\xff\"}", http.StatusBadRequest, "UTF-8"},
			{`{"a":"\ud83c"}`, http.StatusBadRequest, "surrogate"},
		} {
			for _, r := range routes {
				w := s.Send(0, ada, r[0], r[1], `{`+r[2]+`"data":`+c.data+`}`)
				var p client.Problem
				s.Succeeds(json.Unmarshal(w.Body.Bytes(), &p))
				if w.Code != c.status || p.Field != "data" || !strings.Contains(p.Detail, c.says) {
					t.Errorf("%s %s with %.40s: %d %s", r[0], r[1], c.data, w.Code, w.Body)
				}
			}
		}
	})
}

func TestAMembersOnlyCommunityHidesDataFromVisitorsAndSignsNoURLInIt(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		s.Succeeds(s.Operator().ChangeSettings(s.T.Context(), social.SettingsPatch{MembersOnly: new(true)}))
		var picture bytes.Buffer
		s.Succeeds(png.Encode(&picture, image.NewGray(image.Rect(0, 0, 3, 2))))
		file := s.Submit(http.StatusCreated, 0, ada, "/v1/media", picture.Bytes())
		path := social.MediaURL(file, false)
		data := `{"url":"` + path + `"}`
		setProfileData(s, ada, social.Data(data))
		var p social.Post
		awaitDataLive(s, bob, data, func() {
			n := social.NewPost{Text: "for @bob", Media: []string{file}, Data: social.Data(data)}
			s.Expect(http.StatusCreated, 0, ada, "POST", "/v1/posts", n, &p)
		})
		if sent := s.Hooks.Bodies(hookURL); !strings.Contains(sent[0], path+"?signature=") {
			t.Errorf("the post's own picture is not signed: %s", sent)
		}
		for _, at := range []string{"/v1/posts/" + p.ID, "/v1/users/" + ada.ID} {
			awaitDataAt(s, bob, at, data)
			s.Expect(http.StatusUnauthorized, 0, nil, "GET", at, nil, nil)
		}
	})
}

func TestPagesMastodonAppsAndOtherServersGetNoDataAndAppsKeepIt(t *testing.T) {
	t.Parallel()
	fediverse.Key() // outside the bubble, since tests share it
	synctest.Test(t, func(t *testing.T) {
		var network fediverse.Network
		s := simcluster.Layout{Nodes: 3}.Open(t, simcluster.LAN, nil)
		s.Configure = func(cfg *config.Config, deps *node.Deps) {
			cfg.PublicURL, deps.Servers = "https://tea.example", &network
		}
		s.Run(func() {
			federate := social.SettingsPatch{Federation: new(social.FederationOpen)}
			s.Succeeds(s.Operator().ChangeSettings(t.Context(), federate))
			far := network.NewServer("far.example")
			far.NewAccount("carol")
			ada := s.SignUp(0, "ada")
			s.Converge()
			setProfileData(s, ada, runData)
			id := postWithData(s, ada, "a run with @carol@far.example", runData)
			isWithoutData := func(where, body, want string) {
				t.Helper()
				if !strings.Contains(body, want) || strings.Contains(body, "datamark") {
					t.Errorf("%s has the data, or lacks %q: %s", where, want, body)
				}
			}
			for _, r := range [][3]string{
				{"PUT", "/api/v1/statuses/" + id, "status"},
				{"PATCH", "/api/v1/accounts/update_credentials", "note"},
			} {
				body := []byte(`{"` + r[2] + `":"rewritten for @carol@far.example"}`)
				w := s.Transfer(http.StatusOK, 0, ada, r[0], r[1], body, "Content-Type", "application/json")
				isWithoutData(r[1], w.Body.String(), "rewritten")
			}
			s.Converge()
			awaitDataAt(s, ada, "/v1/posts/"+id, runData)
			awaitDataAt(s, ada, "/v1/users/me", runData)

			for _, path := range []string{
				"/@ada", "/@ada/" + id, "/@ada.rss", "/api/v1/accounts/" + ada.ID, "/api/v1/statuses/" + id,
				"/api/v1/statuses/" + id + "/history", "/ap/users/" + ada.ID, social.ObjectsPath + id,
			} {
				isWithoutData(path, s.Ask(0, "", "GET", path).Body.String(), "rewritten")
			}
			inbox := func() (all string) {
				for _, d := range far.Inbox() {
					all += string(d.Request.Body)
				}
				return all
			}
			s.Eventually("the other server has the edit", func() error {
				if got := inbox(); !strings.Contains(got, "rewritten") {
					return fmt.Errorf("it has %s", got)
				}
				return nil
			})
			isWithoutData("its inbox", inbox(), "rewritten")
		})
	})
}
