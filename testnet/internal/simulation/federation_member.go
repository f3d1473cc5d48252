package simulation

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"

	"grapevine/node/client"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/delivery"
	"grapevine/services/social"
)

// member is an account of the cluster that deals with other servers. It makes one request at a time.
type member struct {
	name, id, uri, token string
	key                  string // in PEM, as one node first published it
	queue                chan func()
}

// memberPost is a post that a member has tried to make.
type memberPost struct {
	social.NewPost
	author  *member
	marker  string  // in each of its versions
	mention string  // at the end of each
	to      *remote // whom it is addressed to, if anyone
	id      string  // "" if the reply was lost
	edits   int
	edited  bool // since the last check; of two concurrent edits, the servers may prefer different ones
	// followers are the servers whose account has followed the author ever since.
	followers []*remote
}

func newMember(w *world, name string) *member {
	m := &member{name: name, queue: make(chan func(), queueLen)}
	w.clients.Go(func() {
		for act := range m.queue {
			act()
		}
	})
	return m
}

func (m *member) signUp(f *federation) error {
	me, err := f.api(1, "").SignUp(f.ctx, client.SignUp{Username: m.name, Password: "a long password"})
	if err != nil {
		return err
	}
	m.id, m.uri, m.token = me.ID, base+"/ap/users/"+me.ID, me.Session.Token
	status, body := f.network.Exchange(f.ctx, delivery.Request{URL: m.uri, Header: map[string]string{"accept": activitypub.MediaType}})
	var actor struct{ PublicKey struct{ PublicKeyPem string } }
	if status != http.StatusOK || json.Unmarshal([]byte(body), &actor) != nil {
		return fmt.Errorf("the actor of %s: %d %s", m.name, status, body)
	}
	m.key = actor.PublicKey.PublicKeyPem
	return nil
}

// visit is a member's use of a node, to do something with a remote account.
type visit struct {
	*member
	api    *client.Client
	other  *remote
	choice int
}

// remotePost returns a post of the other account that the node has, or the zero post.
func (v visit) remotePost(f *federation) (social.Post, error) {
	page, err := v.api.UserPosts(f.ctx, v.other.id, social.PageRequest{})
	originals := slices.DeleteFunc(page.Items, func(p social.Post) bool { return p.Origin == nil })
	slices.Reverse(originals)
	return pick(originals, v.choice), err
}

// memberPosts makes a post for one of several audiences.
func (f *federation) memberPosts(v visit) error {
	p := &memberPost{author: v.member, NewPost: social.NewPost{Visibility: social.Public}}
	switch v.choice % 8 {
	case 0:
		p.mention, p.to = " @"+v.other.Address, v.other
	case 1:
		p.Visibility = social.Followers
	case 2:
		p.Visibility, p.To, p.to = social.Direct, []string{v.other.id}, v.other
	case 3:
		p.Visibility, p.To = social.Direct, []string{f.members[0].id, f.members[1].id}
	case 4:
		p.mention, p.LocalOnly = " @"+v.other.Address, true
	case 5:
		parent, err := v.remotePost(f)
		if err != nil {
			return err
		}
		p.ReplyTo, p.to = parent.ID, v.other
	}
	f.locked(func() {
		p.marker = fmt.Sprintf("post-%d;", len(f.written))
		p.Text, f.written = version(p.marker, 0)+p.mention, append(f.written, p)
		for _, r := range f.remotes {
			follow := relation{"Follow", r.URI, v.uri}
			if _, touched := f.touched[follow]; r.given[follow] != nil && !touched && !p.LocalOnly && p.Visibility != social.Direct {
				p.followers = append(p.followers, r)
			}
		}
	})
	made, err := v.api.Post(f.ctx, p.NewPost)
	f.locked(func() { p.id = made.ID })
	return err
}

// postOf returns one of a member's posts, or nil. The caller holds f.mu.
func (f *federation) postOf(m *member, choice int) *memberPost {
	return pick(slices.DeleteFunc(slices.Clone(f.written), func(p *memberPost) bool { return p.author != m || p.id == "" }), choice)
}

func (f *federation) memberEdits(v visit) error {
	var id, text string
	f.locked(func() {
		if p := f.postOf(v.member, v.choice); p != nil && !p.edited {
			p.edits, p.edited = p.edits+1, true
			id, text = p.id, version(p.marker, p.edits)+p.mention
		}
	})
	if id == "" {
		return nil
	}
	_, err := v.api.EditPost(f.ctx, id, client.PostPatch{Text: text})
	return err
}

func (f *federation) memberDeletes(v visit) error {
	var p *memberPost
	if f.locked(func() { p = f.postOf(v.member, v.choice) }); p == nil {
		return nil
	}
	return v.api.DeletePost(f.ctx, p.id)
}

// relationKinds are the activities that can be undone.
var relationKinds = [...]string{"Follow", "Like", "Announce"}

// memberRelates follows the other account, likes or reposts one of its posts, or ends that.
func (f *federation) memberRelates(v visit) error {
	r, target := relation{relationKinds[v.choice/3%len(relationKinds)], v.uri, v.other.URI}, v.other.id
	if r.kind != "Follow" {
		p, err := v.remotePost(f)
		if p.ID == "" {
			return err
		}
		r.object, target = p.Origin.URI, p.ID
	}
	var begin, end bool
	f.locked(func() { begin, end = f.next(r, v.other.received[r] != "") })
	switch {
	case begin && r.kind == "Follow":
		return v.api.Follow(f.ctx, v.id, target)
	case end && r.kind == "Follow":
		return v.api.Unfollow(f.ctx, v.id, target)
	case begin && r.kind == "Like":
		return v.api.Like(f.ctx, target)
	case end && r.kind == "Like":
		return v.api.Unlike(f.ctx, target)
	case begin:
		return v.api.Repost(f.ctx, target, "")
	case end:
		return v.api.Unrepost(f.ctx, target)
	}
	return nil
}
