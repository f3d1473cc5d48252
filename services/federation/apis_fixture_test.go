package federation_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node"
	"grapevine/node/config"
	"grapevine/services/federation"
	"grapevine/services/federation/activitypub"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
	"grapevine/testnet/simcluster"
)

// neighbours is a community at neighbourBase that federates with one scripted server. Requests go to
// node 0.
type neighbours struct {
	*simulation
	far *fediverse.Server
}

const neighbourBase = "https://tea.example"

func withNeighbours(t *testing.T, l layout, test func(*neighbours)) {
	fediverse.Key() // outside the bubble, since tests share it
	synctest.Test(t, func(t *testing.T) {
		var network fediverse.Network
		w := &neighbours{l.open(t), network.NewServer("far.example")}
		w.Configure = func(cfg *config.Config, deps *node.Deps) { cfg.PublicURL, deps.Servers = neighbourBase, &network }
		w.Run(func() {
			network.Serve("tea.example", w.Nodes[0].Handler())
			w.Expect(http.StatusOK, 0, simcluster.TheOperator(), "PATCH", "/v1/moderation/settings", textFields{"federation": "open"}, nil)
			test(w)
		})
	})
}

// resolve looks up an address or a URL.
func (w *neighbours) resolve(who *account, query string) (found social.Resolved) {
	w.T.Helper()
	w.Expect(http.StatusOK, 0, who, "GET", "/v1/resolve?q="+url.QueryEscape(query), nil, &found)
	return found
}

// receive has a remote account send an activity.
func (w *neighbours) receive(from *fediverse.Account, kind string, object any) {
	w.T.Helper()
	if status, body := from.Send(w.T.Context(), neighbourBase+federation.InboxPath, from.Activity(kind, object)); status != http.StatusAccepted {
		w.T.Fatalf("%s: %d %s", kind, status, body)
	}
}

// create delivers a note, and returns its post once who can read it.
func (w *neighbours) create(who *account, from *fediverse.Account, note fediverse.Doc) (p social.Post) {
	w.T.Helper()
	w.receive(from, "Create", note)
	w.Eventually("the note is stored", func() error {
		var found social.Resolved
		if code := w.Do(0, who, "GET", "/v1/resolve?q="+url.QueryEscape(note["id"].(string)), nil, &found); code != http.StatusOK {
			return fmt.Errorf("status %d", code)
		}
		p = *found.Post
		return nil
	})
	time.Sleep(5 * time.Millisecond) // posts sort by the millisecond
	return p
}

// sent waits for an activity of a type about an object.
func (w *neighbours) sent(kind, object string) (found *activitypub.Object) {
	w.T.Helper()
	w.Eventually("the other server gets a "+kind, func() error {
		for _, d := range w.far.Inbox() {
			if found = d.Activity; found.Is(kind) && found.Object.Ref() == object {
				return nil
			}
		}
		return fmt.Errorf("it has %d others", len(w.far.Inbox()))
	})
	return found
}

// accept accepts the request to follow a remote account, and waits until who follows it.
func (w *neighbours) accept(who *account, by *fediverse.Account) {
	w.T.Helper()
	follow := w.sent("Follow", by.URI)
	w.receive(by, "Accept", fediverse.Doc{"id": follow.ID, "type": "Follow", "actor": neighbourURI(who), "object": by.URI})
	w.answers(who, "/v1/users/me/following", "items.username", by.Address)
}

func neighbourURI(who *account) string { return neighbourBase + federation.UsersPath + who.ID }

// answers waits until the values at a dotted path in a reply, joined by spaces, are the wanted ones. The
// path leads through arrays.
func (w *neighbours) answers(who *account, target, path string, want ...string) {
	w.T.Helper()
	w.Eventually(target+" has "+path, func() error {
		var reply json.RawMessage
		if code := w.Do(0, who, "GET", target, nil, &reply); code != http.StatusOK {
			return fmt.Errorf("status %d", code)
		}
		var v any
		if err := json.Unmarshal(reply, &v); err != nil {
			return err
		}
		if got := strings.Join(neighbourValues(v, strings.Split(path, ".")), " "); got != strings.Join(want, " ") {
			return fmt.Errorf("%q, want %q, in %.2000s", got, want, reply)
		}
		return nil
	})
}

func neighbourValues(v any, path []string) (all []string) {
	if items, ok := v.([]any); ok {
		for _, item := range items {
			all = append(all, neighbourValues(item, path)...)
		}
		return all
	}
	if len(path) == 0 {
		return []string{fmt.Sprint(v)}
	}
	object, _ := v.(map[string]any)
	if member, ok := object[path[0]]; ok {
		return neighbourValues(member, path[1:])
	}
	return nil
}
