package ops_test

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/ring"
	"grapevine/testnet/simcluster"
)

// loss is a cluster in which the owners of one slot are going to be lost.
type loss struct {
	*simcluster.Simulation
	slot   store.Slot
	backup *os.File
	names  int
}

func withLoss(t *testing.T, slot store.Slot, test func(*loss)) {
	t.Helper()
	backup, err := os.Create(filepath.Join(t.TempDir(), "monday.gvb"))
	if err != nil {
		t.Fatal(err)
	}
	defer backup.Close()
	sixOwners.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		test(&loss{Simulation: s, slot: slot, backup: backup})
	})
}

// isLost reports whether a slot has the same owners as the lost one.
func (l *loss) isLost(slot store.Slot) bool {
	r := l.Nodes[0].Store().Ring()
	owners := r.Owners(r.PartitionOf(l.slot))
	survives := func(o ring.NodeID) bool { return !slices.Contains(owners, o) }
	return !slices.ContainsFunc(r.Owners(r.PartitionOf(slot)), survives)
}

// spareSettings chooses a slot that does not share the owners of the community's settings.
func (l *loss) spareSettings() {
	for l.isLost(schema.User(social.Operators).Slot) {
		l.slot += 1 << 13
	}
}

// name returns a new username that is not going to be lost.
func (l *loss) name() string {
	for l.names++; l.isLost(schema.Name(fmt.Sprint("user", l.names)).Slot); {
		l.names++
	}
	return fmt.Sprint("user", l.names)
}

// account signs up an account that is going to be lost, or not.
func (l *loss) account(lost bool) *simcluster.Account {
	for range 500 {
		if who := l.SignUp(0, l.name()); l.isLost(schema.User(who.ID).Slot) == lost {
			return who
		}
	}
	l.T.Fatal("no account has such a slot")
	return nil
}

func (l *loss) act(who *simcluster.Account, method, path string) {
	l.T.Helper()
	l.Expect(http.StatusNoContent, 0, who, method, "/v1/"+path, nil, nil)
}

// RoundTrip sends a request to the node that its host names.
func (l *loss) RoundTrip(r *http.Request) (*http.Response, error) {
	isHost := func(n *simcluster.Node) bool { return string(n.Name) == r.URL.Hostname() }
	return l.Nodes[slices.IndexFunc(l.Nodes, isHost)].RoundTrip(r)
}

func (l *loss) backUp() {
	l.Settle()
	api := l.Operator().At("http://node-a:7400").With(client.WithHTTPClient(&http.Client{Transport: l}))
	l.Succeeds(api.BackUp(l.T.Context(), l.backup, client.BackupOptions{}, nil))
	time.Sleep(time.Second)
}

func (l *loss) restore() client.RestoredLoss {
	l.T.Helper()
	asked := slices.IndexFunc(l.Nodes[1:], func(n *simcluster.Node) bool { return n.Up }) + 1
	agree := func(client.RestoredLoss, time.Time) error { return nil }
	done, err := l.As(simcluster.Operator, asked).RestoreLost(l.T.Context(), l.backup, agree, nil)
	if err != nil {
		l.T.Fatal(err)
	}
	time.Sleep(2 * time.Minute)
	l.Converge()
	return done
}

// lists checks the accounts in a list. It reads without a session, which would wait for lost writes.
func (l *loss) lists(who *simcluster.Account, path string, want ...*simcluster.Account) {
	l.T.Helper()
	body := l.Send(0, &simcluster.Account{Session: who.Session}, "GET", "/v1/"+path, "").Body.String()
	isMissing := func(a *simcluster.Account) bool { return !strings.Contains(body, a.ID) }
	if strings.Count(body, `"username"`) != len(want) || slices.ContainsFunc(want, isMissing) {
		l.T.Errorf("%s is %s, want %d accounts", path, body, len(want))
	}
}

func TestRestoringLostPartitionsKeepsWhatTheOthersKnow(t *testing.T) {
	t.Parallel()
	withLoss(t, 0, func(l *loss) {
		l.spareSettings()
		ada, deleted, demoted := l.account(true), l.account(true), l.account(true)
		friend, former, later := l.account(false), l.account(false), l.account(false)
		foe, blocker := l.account(false), l.account(false)
		post, gone := l.Post(0, ada, "hello"), l.Post(0, deleted, "goodbye")
		data := bytes.Repeat([]byte("a file "), 100)
		var files []string
		for i := range 16 { // some have lost rows, and some lost blocks
			files = append(files, l.Upload(0, append(data, byte(i))))
		}
		l.Succeeds(l.Operator().SetRole(l.T.Context(), demoted.ID, social.RoleAdmin))
		for _, other := range []*simcluster.Account{friend, former} {
			l.act(ada, "PUT", "users/me/following/"+other.ID)
			l.act(other, "PUT", "users/me/following/"+ada.ID)
		}
		l.backUp()

		l.act(ada, "DELETE", "users/me/following/"+former.ID)
		l.act(former, "DELETE", "users/me/following/"+ada.ID)
		l.act(ada, "PUT", "users/me/following/"+later.ID)
		l.act(later, "PUT", "users/me/following/"+ada.ID)
		l.act(later, "PUT", "posts/"+post+"/like")
		l.act(ada, "PUT", "users/me/blocks/"+foe.ID)
		l.act(blocker, "PUT", "users/me/blocks/"+ada.ID)
		hidden := l.Post(0, blocker, "not for her")
		password := map[string]string{"password": simcluster.Password}
		l.Expect(http.StatusNoContent, 0, deleted, "DELETE", "/v1/users/me", password, nil)
		l.Succeeds(l.Operator().SetRole(l.T.Context(), demoted.ID, social.RoleMember))
		loseOwnersOf(l.Simulation, schema.User(ada.ID).Slot)
		if done := l.restore(); len(done.Partitions) == 0 || done.Rows == 0 || done.Settings || len(done.Deleted) != 1 {
			l.T.Errorf("got %+v", done)
		}

		ada.Seen, demoted.Seen = "", ""
		l.Expect(http.StatusOK, 0, nil, "GET", "/v1/posts/"+post, nil, nil)
		l.Expect(http.StatusNotFound, 0, nil, "GET", "/v1/posts/"+gone, nil, nil)
		l.Expect(http.StatusNotFound, 0, nil, "GET", "/v1/users/"+deleted.ID, nil, nil)
		l.Expect(http.StatusNotFound, 0, ada, "GET", "/v1/posts/"+hidden, nil, nil)
		l.Expect(http.StatusForbidden, 0, demoted, "GET", "/v1/moderation/reports", nil, nil)
		l.lists(ada, "users/me/following", friend)
		l.lists(ada, "users/me/followers", friend, later)
		l.lists(ada, "users/me/blocks", foe)
		l.lists(ada, "posts/"+post+"/likes", later)
		l.lists(former, "users/me/followers")
		l.lists(later, "users/me/followers")
		for i, file := range files {
			if got, err := l.Download(0, file); err != nil || !bytes.Equal(got, append(data, byte(i))) {
				l.T.Errorf("file %d has %d bytes: %v", i, len(got), err)
			}
		}
		l.Post(0, ada, "back again")
		if again := l.restore(); len(again.Partitions) > 0 {
			l.T.Errorf("the second time: %+v", again)
		}
	})
}

func TestADiskThatReturnsAfterARestoreBringsItsWritesAndDeletions(t *testing.T) {
	t.Parallel()
	withLoss(t, 0, func(l *loss) {
		ada := l.account(true)
		kept, before, after := l.Post(0, ada, "kept"), l.Post(0, ada, "deleted before"), l.Post(0, ada, "deleted after")
		l.backUp()
		l.act(ada, "DELETE", "posts/"+before)
		newer, younger := l.Post(0, ada, "newer"), l.account(true)
		youngerName := fmt.Sprint("user", l.names)
		lostName := "ada"
		for !l.isLost(schema.Name(lostName).Slot) {
			lostName += "a"
		}
		l.Expect(http.StatusOK, 0, ada, "PATCH", "/v1/users/me", map[string]string{"username": lostName}, nil)
		owners := loseOwnersOf(l.Simulation, schema.User(ada.ID).Slot)
		l.restore()
		ada.Seen = ""
		l.act(ada, "DELETE", "posts/"+after)
		l.Succeeds(l.Operator().ChangeSettings(l.T.Context(), social.SettingsPatch{SignUp: new(social.SignUpOpen)}))
		l.Equal(fmt.Sprint(http.StatusConflict), signUpStatus(l.Simulation, 0, youngerName))
		l.Start(owners[0])
		l.Converge()
		l.Settle()
		l.hasName(younger, youngerName)
		l.hasName(ada, lostName)
		for post, want := range map[string]int{
			kept: http.StatusOK, newer: http.StatusOK, before: http.StatusNotFound, after: http.StatusNotFound,
		} {
			l.Expect(want, 0, nil, "GET", "/v1/posts/"+post, nil, nil)
		}
	})
}

func TestACommunityStaysMembersOnlyWhenOlderSettingsAreRestored(t *testing.T) {
	t.Parallel()
	withLoss(t, schema.User(social.Operators).Slot, func(l *loss) {
		ada := l.account(false)
		l.backUp()
		l.Succeeds(l.Operator().ChangeSettings(l.T.Context(), social.SettingsPatch{SignUp: new(social.SignUpInvite)}))
		l.Succeeds(l.Operator().ChangeSettings(l.T.Context(), social.SettingsPatch{MembersOnly: new(true)}))
		loseOwnersOf(l.Simulation, l.slot)
		if done := l.restore(); !done.Settings {
			l.T.Errorf("got %+v", done)
		}
		joined := l.Add() // it remembers no settings
		l.Converge()
		l.Expect(http.StatusUnauthorized, joined, nil, "GET", "/v1/users", nil, nil)
		l.Expect(http.StatusOK, joined, ada, "GET", "/v1/users", nil, nil)
		if status := signUpStatus(l.Simulation, joined, "eve"); status < 400 {
			l.T.Errorf("a sign-up without an invitation gets %d", status)
		}
	})
}

func TestRestoredAccountsListTheRepliesAndMessagesThatExistElsewhere(t *testing.T) {
	t.Parallel()
	withLoss(t, 0, func(l *loss) {
		l.spareSettings()
		bob, ada := l.account(false), l.account(true)
		mention := fmt.Sprint("@user", l.names)
		say := func(body map[string]string) string {
			var made client.Post
			l.Expect(http.StatusCreated, 0, bob, "POST", "/v1/posts", body, &made)
			return made.ID
		}
		post := l.Post(0, ada, "hello")
		kept := say(map[string]string{"text": "kept", "reply_to": post})
		deleted := say(map[string]string{"text": "deleted", "reply_to": post})
		l.backUp()
		l.act(bob, "DELETE", "posts/"+deleted)
		newer := say(map[string]string{"text": "newer", "reply_to": post})
		newest := say(map[string]string{"text": "newest", "reply_to": post})
		message := say(map[string]string{"text": mention + " psst", "visibility": "direct"})
		loseOwnersOf(l.Simulation, schema.User(ada.ID).Slot)
		l.restore()
		ada.Seen = ""
		for path, parts := range map[string][]string{
			"posts/" + post:             {`"replies":3`},
			"posts/" + post + "/thread": {kept, newer, newest},
			"conversations":             {message},
		} {
			body := l.Send(0, ada, "GET", "/v1/"+path, "").Body.String()
			if slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(body, part) }) {
				l.T.Errorf("%s is %s, want %v", path, body, parts)
			}
		}
	})
}

func TestARestoredAccountHasItsLastNameAndKeepsTheOthers(t *testing.T) {
	t.Parallel()
	withLoss(t, 0, func(l *loss) {
		l.spareSettings()
		bob, ada := l.account(false), l.account(true)
		names := []string{fmt.Sprint("user", l.names), l.name(), l.name(), l.name(), l.name()}
		l.backUp()
		for _, name := range names[1:] {
			l.Expect(http.StatusOK, 0, ada, "PATCH", "/v1/users/me", map[string]string{"username": name}, nil)
		}
		l.Settle()
		loseOwnersOf(l.Simulation, schema.User(ada.ID).Slot)
		l.restore()
		l.hasName(ada, names[len(names)-1])
		time.Sleep(2 * time.Minute) // longer than an abandoned claim lasts
		for _, name := range names {
			l.Expect(http.StatusConflict, 0, bob, "PATCH", "/v1/users/me", map[string]string{"username": name}, nil)
		}
	})
}

func (l *loss) hasName(who *simcluster.Account, name string) {
	l.T.Helper()
	var holder client.User
	l.Expect(http.StatusOK, 0, nil, "GET", "/v1/users/@"+name, nil, &holder)
	l.Equal(who.ID+" "+name, holder.ID, holder.Username)
}
