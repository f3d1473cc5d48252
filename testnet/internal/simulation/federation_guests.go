package simulation

import (
	"fmt"
	"net/http"
	"time"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
)

// guest is a further account of another server. It follows one member, and does nothing else, so that the
// cluster can end its follow in any way without disturbing the other checks.
type guest struct {
	*fediverse.Account
	member *member
	follow string // the URI of the activity
	gone   bool   // the last check has found that it does not follow
}

// invites makes a guest. The caller holds federation.mu.
func (r *remote) invites(m *member, _ int) {
	g := &guest{Account: r.NewAccount(fmt.Sprint("guest", len(r.guests))), member: m}
	follow := g.Activity("Follow", m.uri)
	g.follow, r.guests = fmt.Sprint(follow["id"]), append(r.guests, g)
	request := g.Sign(base+"/ap/inbox", fediverse.JSON(follow))
	r.background(func() {
		for delay := time.Second; r.f.pause(delay); delay = 10 * time.Second {
			if status, _ := r.f.network.Exchange(r.f.ctx, request); status == http.StatusAccepted || status == http.StatusForbidden {
				return
			}
		}
	})
}

// memberExpels ends the follow of a guest, or has the moderators do that.
func (f *federation) memberExpels(v visit) error {
	var g *guest
	if f.locked(func() { g = pick(v.other.guests, v.choice) }); g == nil {
		return nil
	}
	id, api := social.RemoteID(g.URI), v.api.With(client.WithToken(g.member.token))
	switch way := v.choice / 3 % 4; way {
	case 0:
		return api.RemoveFollower(f.ctx, id)
	case 1:
		return api.BlockUser(f.ctx, g.member.id, id)
	default:
		action := social.NewAction{Action: [...]social.Act{social.ActSuspend, social.ActDelete}[way-2], User: id, Reason: "spam"}
		_, err := api.With(client.WithToken(config.Secret{1}.OperatorToken())).Moderate(f.ctx, action)
		return err
	}
}

// believes reports whether the server takes a follow for accepted.
func (r *remote) believes(follow string) bool { return r.accepted[follow] && !r.rejected[follow] }

// compareGuests checks that the server believes in no follow that the cluster has ended, and in all others.
func (r *remote) compareGuests(s shown) error {
	for _, g := range r.guests {
		follows := s.relations[relation{"Follow", g.URI, g.member.uri}]
		if believed := r.believes(g.follow); believed != follows {
			return fmt.Errorf("%s believes that %s follows %s: %t; the cluster: %t", r.Host, g.Address, g.member.name, believed, follows)
		}
	}
	return nil
}
