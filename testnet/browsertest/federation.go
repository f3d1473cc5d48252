//go:build full

package browsertest

import (
	"bytes"
	"image"
	"image/png"
	"net/http"
	"slices"
	"testing"
	"time"

	"grapevine/services/federation"
	"grapevine/services/federation/activitypub"
	"grapevine/testnet/fediverse"
)

// The hosts of the cluster and of another server.
const (
	OwnHost = "tea.example"
	FarHost = "social.averylongdomainnamewithoutanyplacetobreakit.example"
)

// RemoteAccount is an account of another server.
type RemoteAccount struct {
	*fediverse.Account
	T testing.TB
}

// RemoteEmoji is a custom emoji of that server.
var RemoteEmoji = fediverse.Doc{"type": "Emoji", "name": ":cup:", "icon": fediverse.Doc{"url": "https://" + FarHost + "/picture.png"}}

// BlackPicture returns a PNG file.
func BlackPicture(t *testing.T) []byte {
	var picture bytes.Buffer
	if err := png.Encode(&picture, image.NewGray(image.Rect(0, 0, 30, 20))); err != nil {
		t.Fatal(err)
	}
	return picture.Bytes()
}

// NewRemoteAccount creates an account on a server.
func NewRemoteAccount(t *testing.T, far *fediverse.Server) RemoteAccount {
	far.Handle("https://"+FarHost+"/picture.png", fediverse.Content("image/png", BlackPicture(t)))
	a := far.NewAccount("bo")
	a.Actor["name"], a.Actor["summary"], a.Actor["tag"] = "Bo :cup: of the Long and Winding Display Name", "Not your @ada, but @cy@other.example", []any{RemoteEmoji}
	far.Publish(a.Actor)
	return RemoteAccount{a, t}
}

// Send delivers an activity to the cluster.
func (a RemoteAccount) Send(kind string, object any) {
	a.T.Helper()
	if status, body := a.Account.Send(a.T.Context(), "https://"+OwnHost+federation.InboxPath, a.Activity(kind, object)); status != http.StatusAccepted {
		a.T.Fatal(status, body)
	}
}

// Gets waits for an activity that contains a text.
func (a RemoteAccount) Gets(text string) *activitypub.Object {
	a.T.Helper()
	for begun := time.Now(); time.Since(begun) < WaitTimeout; time.Sleep(20 * time.Millisecond) {
		all := a.Inbox()
		if i := slices.IndexFunc(all, func(d fediverse.Delivery) bool { return bytes.Contains(d.Request.Body, []byte(text)) }); i >= 0 {
			return all[i].Activity
		}
	}
	a.T.Fatalf("the other server never got %q", text)
	return nil
}
