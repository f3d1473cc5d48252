package torture

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httputil"
	"net/url"
	"slices"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
)

const ownDomain = "upgrade.example"

// remoteServer is another server on loopback, whose account follows a member.
type remoteServer struct {
	*fediverse.Loopback
	roots    string
	follower *fediverse.Account
	member   *guest
	actor    identity // of the member, as first fetched
}

// identity is what other servers remember of an account.
type identity struct {
	ID, Inbox string
	PublicKey struct{ ID, PublicKeyPem string }
}

func newRemoteServer(dir string) (*remoteServer, error) {
	authority, err := fediverse.NewAuthority(dir)
	if err != nil {
		return nil, err
	}
	loopback := fediverse.NewLoopback(authority)
	server, err := loopback.Listen()
	if err != nil {
		return nil, err
	}
	return &remoteServer{Loopback: loopback, roots: authority.File, follower: server.NewAccount("far")}, nil
}

// env returns the variables with which a node can federate with the server.
func (r *remoteServer) env() []string {
	return []string{"SSL_CERT_FILE=" + r.roots, "GRAPEVINE_PUBLIC_URL=https://" + ownDomain, "GRAPEVINE_WEBHOOK_ALLOW_PRIVATE=true"}
}

func (r *remoteServer) send(ctx context.Context, kind string, object any) error {
	if status, body := r.follower.Send(ctx, r.actor.Inbox, r.follower.Activity(kind, object)); status != http.StatusAccepted {
		return fmt.Errorf("a %s got %d: %s", kind, status, body)
	}
	return nil
}

// received fails unless an activity with a text has arrived.
func (r *remoteServer) received(text string) error {
	if !slices.ContainsFunc(r.follower.Inbox(), func(d fediverse.Delivery) bool { return bytes.Contains(d.Request.Body, []byte(text)) }) {
		return fmt.Errorf("the other server has not got %q", text)
	}
	return nil
}

// fetchActor fails if the member's URIs or key have changed.
func (r *remoteServer) fetchActor(ctx context.Context) error {
	var now identity
	status, body := r.Exchange(ctx, r.follower.Sign(cmp.Or(r.actor.ID, "https://"+ownDomain+"/@"+r.member.name), nil))
	if json.Unmarshal([]byte(body), &now) != nil || now.PublicKey.PublicKeyPem == "" {
		return fmt.Errorf("the actor is %d: %.200s", status, body)
	}
	if r.actor = cmp.Or(r.actor, now); now != r.actor {
		return fmt.Errorf("the actor %+v has become %+v", r.actor, now)
	}
	return nil
}

// federate exchanges a post in each direction through a node.
func (n *featureUser) federate() {
	r, text := n.peer, fmt.Sprintf("greeting %d of the upgrade", n.mixes)
	base, err := url.Parse(n.newNode.Base())
	if r.Serve(ownDomain, httputil.NewSingleHostReverseProxy(base)); err == nil && r.member == nil {
		err = n.startFederating()
	}
	if err == nil {
		note := r.follower.Note(text)
		note["cc"], note["tag"] = []string{r.actor.ID}, []fediverse.Doc{{"type": "Mention", "href": r.actor.ID}}
		err = errors.Join(r.fetchActor(n.ctx), r.send(n.ctx, "Create", r.follower.Publish(note)))
	}
	if err != nil {
		n.fault(n.newNode, "", "federation", err)
		return
	}
	n.expect("the mention from another server", r.member, text, func(ctx context.Context, c *client.Client) (any, error) {
		return c.Mentions(ctx, social.PageRequest{Limit: social.MaxPage})
	})
	n.do(n.newNode, r.member, "a post for another server", func(c *client.Client) (string, error) {
		_, err := c.Post(n.ctx, client.NewPost{Text: text, Key: fmt.Sprint("greeting-", n.mixes)})
		return "", err
	})
	n.expect("the delivery to another server", r.member, "", func(context.Context, *client.Client) (any, error) { return nil, r.received(text) })
}

// startFederating turns federation on, and has the other server follow a new member.
func (n *featureUser) startFederating() error {
	r := n.peer
	if r.member = n.signUp(n.newNode, "ambassador"); r.member == nil {
		return errors.New("there is no member to follow")
	}
	err := n.rig.as(n.newNode.Index, func(c *client.Client) error {
		_, err := c.ChangeSettings(n.ctx, social.SettingsPatch{Federation: new(social.FederationOpen)})
		return err
	})
	if err = cmp.Or(err, r.fetchActor(n.ctx)); err == nil {
		err = r.send(n.ctx, "Follow", r.actor.ID)
	}
	if err != nil {
		return err
	}
	return n.rig.until(n.ctx, propagateWithin, func(context.Context) error { return r.received("Accept") })
}
