package accounts_test

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// ownView is an account as its owner sees it.
type ownView struct {
	ID          string `json:"id"`
	Username    string `json:"username"`
	DisplayName string `json:"display_name"`
	Bio         string `json:"bio"`
	Avatar      string `json:"avatar"`
	Notices     []struct {
		ID  string `json:"id"`
		Old string `json:"old_username"`
		New string `json:"new_username"`
	} `json:"notices"`
}

type textFields map[string]string

// expectEverywhere waits until every node replies to a request with this status.
func expectEverywhere(s *simcluster.Simulation, want int, who *simcluster.Account, method, path string) {
	s.T.Helper()
	for i := range s.Nodes {
		device := &simcluster.Account{}
		if who != nil {
			device.Session = who.Session
		}
		s.Eventually(fmt.Sprintf("%s %s is %d on node %d", method, path, want, i), func() error {
			if code := s.Do(i, device, method, path, nil, nil); code != want {
				return fmt.Errorf("%d", code)
			}
			return nil
		})
	}
}

func TestOneRequestFindsTheAuthorsOfAPage(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		s.Converge()
		for i := range s.Nodes {
			var found struct{ Items []ownView }
			s.Expect(http.StatusOK, i, nil, "GET", "/v1/users?ids="+bob.ID+",nobody,"+ada.ID+","+bob.ID, nil, &found)
			if len(found.Items) != 3 || found.Items[0].Username != "bob" || found.Items[1].Username != "ada" {
				t.Errorf("node %d found %+v", i, found.Items)
			}
		}
	})
}

func TestProfileFieldsChangedDuringSplitMerge(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		s.AllowOneCopy()
		ada := s.SignUp(0, "ada")
		s.Converge()
		s.Net.Partition([]p2p.NodeID{s.Nodes[0].Name}, []p2p.NodeID{s.Nodes[1].Name, s.Nodes[2].Name})
		time.Sleep(5 * time.Second)
		device := &simcluster.Account{Session: ada.Session}
		s.Expect(http.StatusOK, 0, ada, "PATCH", "/v1/users/"+ada.ID, textFields{"avatar": "https://pictures.example/ada.png"}, nil)
		s.Expect(http.StatusOK, 2, device, "PATCH", "/v1/users/"+ada.ID, textFields{"bio": "counts", "display_name": "Ada"}, nil)
		s.Net.Heal()
		s.Converge()
		for i := range 3 {
			var u ownView
			s.Expect(http.StatusOK, i, nil, "GET", "/v1/users/@ada", nil, &u)
			if u.Avatar != "https://pictures.example/ada.png" || u.Bio != "counts" || u.DisplayName != "Ada" {
				t.Errorf("node %d: %+v", i, u)
			}
		}
	})
}

func TestAFormerNameLeadsToItsAccountAndNobodyElseGetsIt(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		bob := s.SignUp(1, "bob")
		s.Expect(http.StatusConflict, 1, ada, "PATCH", "/v1/users/@ada", textFields{"username": "Bob"}, nil)
		s.Expect(http.StatusUnprocessableEntity, 1, ada, "PATCH", "/v1/users/@ada", textFields{"username": "adm1n"}, nil)
		var u ownView
		s.Expect(http.StatusOK, 1, ada, "PATCH", "/v1/users/@ada", textFields{"username": "Lovelace"}, &u)
		if u.Username != "lovelace" || u.DisplayName != "lovelace" || u.ID != ada.ID {
			t.Errorf("renamed to %+v", u)
		}
		s.Expect(http.StatusOK, 2, ada, "GET", "/v1/users/@lovelace", nil, nil)
		if _, code := s.LogIn(2, "lovelace", "a long password"); code != http.StatusCreated {
			t.Errorf("log-in by the new name: %d", code)
		}
		staysTaken(s, "ada")
		s.Expect(http.StatusConflict, 0, bob, "PATCH", "/v1/users/me", textFields{"username": "ada"}, nil)
		s.Expect(http.StatusOK, 0, nil, "GET", "/v1/users/@ada", nil, &u)
		s.Equal(ada.ID+" lovelace", u.ID, u.Username)
		answer := s.Publish(0, bob, "@ada between us", "", social.Direct)
		s.Shows(1, ada, "/v1/timelines/mentions", answer)

		s.Expect(http.StatusOK, 2, ada, "PATCH", "/v1/users/me", textFields{"username": "ada"}, nil)
		staysTaken(s, "lovelace")
	})
}

func staysTaken(s *simcluster.Simulation, name string) {
	s.T.Helper()
	time.Sleep(2 * time.Minute) // longer than an abandoned claim lasts
	for node := range s.Nodes {
		signUp := textFields{"username": name, "password": "a long password"}
		s.Expect(http.StatusConflict, node, nil, "POST", "/v1/users", signUp, nil)
	}
}

func TestEarlierNameClaimWinsAfterSplitAndLoserIsNotified(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		s.AllowOneCopy()
		eve := s.SignUp(1, "eve")
		s.Converge()
		s.Net.Partition([]p2p.NodeID{s.Nodes[0].Name}, []p2p.NodeID{s.Nodes[1].Name, s.Nodes[2].Name})
		time.Sleep(5 * time.Second)
		first := s.SignUp(0, "ada")
		time.Sleep(time.Second)
		second := s.SignUp(1, "ada")
		time.Sleep(time.Second)
		third := &simcluster.Account{Session: eve.Session, ID: eve.ID} // tries to take the name, which is already taken on this side
		s.Expect(http.StatusConflict, 2, third, "PATCH", "/v1/users/@eve", textFields{"username": "ada"}, nil)
		s.Net.Heal()
		s.Converge()
		var lost ownView
		s.Eventually("the later account has another name", func() error {
			second.Seen = ""
			s.Expect(http.StatusOK, 0, second, "GET", "/v1/users/"+second.ID, nil, &lost)
			if lost.Username == "ada" {
				return fmt.Errorf("both are ada")
			}
			return nil
		})
		s.Converge()
		for i := range 3 {
			var u ownView
			s.Expect(http.StatusOK, i, nil, "GET", "/v1/users/@ada", nil, &u)
			if u.ID != first.ID {
				t.Errorf("node %d: @ada is %+v, want the earlier", i, u)
			}
			s.Expect(http.StatusOK, i, nil, "GET", "/v1/users/@"+lost.Username, nil, &u)
			if u.ID != second.ID || len(u.Notices) > 0 {
				t.Errorf("node %d: @%s is %+v", i, lost.Username, u)
			}
		}
		if !strings.HasPrefix(lost.Username, "ada_") {
			t.Errorf("the name %s does not tell of the lost one", lost.Username)
		}
		again, code := s.LogIn(2, lost.Username, "a long password")
		if code != http.StatusCreated || again.ID != second.ID {
			t.Fatalf("log-in by the new name: %d", code)
		}
		var own ownView
		s.Expect(http.StatusOK, 1, again, "GET", "/v1/users/"+second.ID, nil, &own)
		if len(own.Notices) != 1 || own.Notices[0].Old != "ada" || own.Notices[0].New != lost.Username {
			t.Fatalf("it is told %+v", own.Notices)
		}
		s.Expect(http.StatusNoContent, 0, again, "DELETE", "/v1/users/"+second.ID+"/notices/"+own.Notices[0].ID, nil, nil)
		var after ownView
		s.Expect(http.StatusOK, 2, again, "GET", "/v1/users/"+second.ID, nil, &after)
		if len(after.Notices) != 0 {
			t.Errorf("after it was dismissed: %+v", after.Notices)
		}
	})
}

func TestPasswordChangeRevokesAllTokensOnAllNodes(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		phone, _ := s.LogIn(1, "ada", "a long password")
		expectEverywhere(s, http.StatusOK, phone, "GET", "/v1/timelines/home")
		path := "/v1/users/@ada/password"
		change := textFields{"current_password": "a long guess", "new_password": "a longer password"}
		s.Expect(http.StatusForbidden, 2, ada, "PUT", path, change, nil)
		change["current_password"] = "a long password"
		s.Expect(http.StatusNoContent, 2, ada, "PUT", path, change, nil)
		expectEverywhere(s, http.StatusUnauthorized, ada, "GET", "/v1/timelines/home")
		expectEverywhere(s, http.StatusUnauthorized, phone, "GET", "/v1/timelines/home")
		if _, code := s.LogIn(0, "ada", "a long password"); code != http.StatusUnauthorized {
			t.Errorf("log-in with the old password: %d", code)
		}
		for i := range 3 {
			again, code := s.LogIn(i, "ada", "a longer password")
			if code != http.StatusCreated {
				t.Fatalf("log-in on node %d: %d", i, code)
			}
			expectEverywhere(s, http.StatusOK, again, "GET", "/v1/timelines/home")
		}
	})
}

func TestLogoutEverywhereRevokesAllTokensOfTheAccount(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		phone, _ := s.LogIn(2, "ada", "a long password")
		s.Expect(http.StatusNoContent, 1, phone, "DELETE", "/v1/sessions", nil, nil)
		expectEverywhere(s, http.StatusUnauthorized, ada, "GET", "/v1/timelines/home")
		expectEverywhere(s, http.StatusUnauthorized, phone, "GET", "/v1/timelines/home")
		expectEverywhere(s, http.StatusOK, bob, "GET", "/v1/timelines/home")
	})
}

// TestRevokedTokenIsRejectedOnEveryNodeAtOnce queries each node immediately, without a session
// token. The request often arrives before the revocation has spread.
func TestRevokedTokenIsRejectedOnEveryNodeAtOnce(t *testing.T) {
	t.Parallel()
	uneven := simnet.Options{MinDelay: time.Millisecond, MaxDelay: 300 * time.Millisecond}
	simcluster.Sharded.Simulate(t, uneven, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		ends := func(i int, method, path string, body any) {
			phone, code := s.LogIn(i, "ada", "a long password")
			if code != http.StatusCreated {
				t.Fatalf("log-in on node %d: %d", i, code)
			}
			for n := range s.Nodes { // each knows the token
				s.Expect(http.StatusOK, n, phone, "GET", "/v1/timelines/home", nil, nil)
			}
			s.Expect(http.StatusNoContent, i, phone, method, path, body, nil)
			for n := range s.Nodes {
				s.Expect(http.StatusUnauthorized, n, &simcluster.Account{ID: ada.ID, Session: phone.Session}, "GET", "/v1/timelines/home", nil, nil)
			}
		}
		for round := range 30 {
			ends(round%3, "DELETE", "/v1/sessions/current", nil)
			ends(round%3, "DELETE", "/v1/sessions", nil)
		}
		ends(0, "PUT", "/v1/users/@ada/password", textFields{"current_password": "a long password", "new_password": "a longer password"})
	})
}

func TestExportedAccountImportsIntoAnother(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		s.Expect(http.StatusNoContent, 2, ada, "PUT", "/v1/users/@ada/following/@bob", nil, nil)
		s.Expect(http.StatusOK, 2, ada, "PATCH", "/v1/users/@ada", textFields{"bio": "counts"}, nil)
		var texts []string
		for i := range 120 {
			texts = append([]string{fmt.Sprint("post ", i)}, texts...)
			s.Post(i%3, ada, texts[0])
		}
		edited := s.Post(0, ada, "befor")
		s.Expect(http.StatusOK, 1, ada, "PATCH", "/v1/posts/"+edited, textFields{"text": "before"}, nil)
		texts = append([]string{"before"}, texts...)
		s.Expect(http.StatusCreated, 1, ada, "POST", "/v1/posts", textFields{"text": "to @bob alone", "visibility": "direct"}, nil)
		if w := s.Send(0, bob, "GET", "/v1/users/@ada/export", ""); w.Code != http.StatusForbidden {
			t.Fatalf("another's export: %d", w.Code)
		}
		file := s.Send(2, ada, "GET", "/v1/users/@ada/export", "")
		if file.Code != http.StatusOK || !strings.HasPrefix(file.Header().Get("Content-Disposition"), "attachment") {
			t.Fatalf("export: %d %v", file.Code, file.Header())
		}
		archive := file.Body.String()
		eve := s.SignUp(1, "eve")
		for _, want := range []string{`"posts":122,"edits":1,"following":1,`, `"posts":0,"edits":0,"following":1,`} {
			w := s.Send(2, eve, "POST", "/v1/users/@eve/import", archive)
			if w.Code != http.StatusOK || !strings.Contains(w.Body.String(), want) || !strings.Contains(w.Body.String(), `"complete":true`) {
				t.Errorf("import: %d %s, want %s", w.Code, w.Body, want)
			}
		}
		if got := postTexts(s, 0, eve, "/v1/users/@eve/posts"); !slices.Equal(got, append([]string{"to @bob alone"}, texts...)) {
			t.Errorf("eve sees %d posts of hers: %.3q", len(got), got)
		}
		bob.Seen = eve.Seen
		if got := postTexts(s, 0, bob, "/v1/users/@eve/posts"); !slices.Equal(got, texts) {
			t.Errorf("bob sees %d posts of eve's: %.3q", len(got), got)
		}
		var profile ownView
		s.Expect(http.StatusOK, 0, eve, "GET", "/v1/users/@eve", nil, &profile)
		if profile.Bio != "counts" || profile.DisplayName != "eve" {
			t.Errorf("eve's profile is %+v", profile)
		}
	})
}

// postTexts reads all pages of a list of posts.
func postTexts(s *simcluster.Simulation, i int, who *simcluster.Account, path string) []string {
	s.T.Helper()
	var texts []string
	for cursor := ""; ; {
		var p struct {
			simcluster.PostPage
			Next string `json:"next"`
		}
		s.Expect(http.StatusOK, i, who, "GET", path+"?limit=50&cursor="+cursor, nil, &p)
		texts = append(texts, p.Texts()...)
		if cursor = p.Next; cursor == "" {
			return texts
		}
	}
}

func TestTheNamesOfADeletedAccountLeadNowhereAndStayTaken(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		s.Expect(http.StatusOK, 1, ada, "PATCH", "/v1/users/@ada", textFields{"username": "lovelace"}, nil)
		s.Expect(http.StatusNoContent, 2, ada, "DELETE", "/v1/users/@lovelace", simcluster.Proof, nil)
		for _, name := range []string{"ada", "lovelace"} {
			expectEverywhere(s, http.StatusNotFound, nil, "GET", "/v1/users/@"+name)
			staysTaken(s, name)
		}
	})
}

// Whatever links broke in the meantime, each account ends up with one unique name, is
// found by it, and can log in with it.
func TestNamesAreUniqueAfterRandomClaimsDuringSplits(t *testing.T) {
	for seed := range testenv.Seeds(uint64(24)) {
		t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) {
			t.Parallel()
			uneven := simnet.Options{Seed: seed, MinDelay: time.Millisecond, MaxDelay: 100 * time.Millisecond, Loss: 0.1}
			simcluster.Simulate(t, 3, uneven, func(s *simcluster.Simulation) { claimAtRandom(s, rand.New(rand.NewPCG(seed, 1))) })
		})
	}
}

func claimAtRandom(s *simcluster.Simulation, random *rand.Rand) {
	names := []string{"ada", "bob", "eve", "ida"}
	var accounts []*simcluster.Account
	for range 30 {
		switch name := names[random.IntN(len(names))]; random.IntN(8) {
		case 0:
			alone := random.IntN(3)
			s.Net.Partition([]p2p.NodeID{s.Nodes[alone].Name}, []p2p.NodeID{s.Nodes[(alone+1)%3].Name, s.Nodes[(alone+2)%3].Name})
			time.Sleep(time.Duration(random.IntN(6)) * time.Second)
		case 1:
			s.Net.Heal()
			time.Sleep(time.Duration(random.IntN(6)) * time.Second)
		case 2, 3, 4:
			a := &simcluster.Account{}
			if s.Do(random.IntN(3), a, "POST", "/v1/users", textFields{"username": name, "password": "a long password"}, a) == http.StatusCreated {
				accounts = append(accounts, a)
			}
		default:
			if len(accounts) > 0 {
				a := accounts[random.IntN(len(accounts))]
				device := &simcluster.Account{Session: a.Session}
				s.Do(random.IntN(3), device, "PATCH", "/v1/users/"+a.ID, textFields{"username": name}, nil)
			}
		}
	}
	s.Net.Heal()
	s.Converge()
	s.Eventually("every account has a name of its own", func() error { return ownNames(s, accounts) })
}

// ownNames checks on every node that each account is found by its own name.
func ownNames(s *simcluster.Simulation, accounts []*simcluster.Account) error {
	for i := range s.Nodes {
		for _, a := range accounts {
			var own, named ownView
			if code := s.Do(i, nil, "GET", "/v1/users/"+a.ID, nil, &own); code != http.StatusOK {
				return fmt.Errorf("node %d: account %s: %d", i, a.ID, code)
			}
			if code := s.Do(i, nil, "GET", "/v1/users/@"+own.Username, nil, &named); code != http.StatusOK || named.ID != a.ID {
				return fmt.Errorf("node %d: %s bears the name %s, which is %d %s", i, a.ID, own.Username, code, named.ID)
			}
			if session, code := s.LogIn(i, own.Username, "a long password"); session.ID != a.ID {
				return fmt.Errorf("node %d: %s logs in as %d %s", i, own.Username, code, session.ID)
			}
		}
	}
	return nil
}

func TestTokenIdentifiesItsAccountOnEveryNode(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		s.SignUp(1, "bob")
		for i := range s.Nodes {
			var current struct {
				User      ownView   `json:"user"`
				ExpiresAt time.Time `json:"expires_at"`
			}
			s.Expect(http.StatusOK, i, ada, "GET", "/v1/sessions/current", nil, &current)
			if current.User.Username != "ada" || !current.ExpiresAt.After(time.Now()) {
				t.Errorf("node %d says that the token is %+v", i, current)
			}
			var me ownView
			s.Expect(http.StatusOK, i, ada, "PATCH", "/v1/users/me", textFields{"bio": fmt.Sprint(i)}, nil)
			s.Expect(http.StatusOK, i, ada, "GET", "/v1/users/me", nil, &me)
			if me.ID != ada.ID || me.Bio != fmt.Sprint(i) {
				t.Errorf("node %d says that I am %+v", i, me)
			}
		}
	})
}
