package gateway

import (
	"net/http"

	"grapevine/node/apitypes"
	"grapevine/p2p"
)

// nameHome names an account's home node in the reply, if the policy says so, and returns it like
// Homes.Preferred. The node that forwarded a request has done that already.
func (x *Exchange) nameHome(account string) (home p2p.Member, owner bool) {
	f := x.gateway.forwarder
	if f == nil || !x.policy.NameHome || x.inbound != nil {
		return home, false
	}
	if home, owner = f.Homes.Preferred(account); home.ID != "" { // anybody can get an account, so no address is given
		x.Header().Set(apitypes.HeaderHome, home.ID.Short())
		x.Header().Set(apitypes.HeaderNode, f.Transport.Self().Short())
	}
	return home, owner
}

// preferHome lets the account's home node serve a read whose policy says so. It reports whether the
// request has been answered. If anything fails, it has not.
func (x *Exchange) preferHome() bool {
	f := x.gateway.forwarder
	// While there is room, caching the account's rows here costs less than a hop for each read.
	if f == nil || !x.policy.PreferHome || x.inbound != nil || !x.HasCredentials() || !f.CacheFull() {
		return false
	}
	// An owner has the account's rows on its own disk, so the hop would save it little.
	home, owner := x.nameHome(f.AccountOf(x.bearer()))
	if home.ID == "" || owner || !x.forwardable() || !f.Homes.Healthy(home.ID) {
		return false
	}
	answer, err := f.Homes.Try(x.Request.Context(), home.ID, protoForward, x.asForwarded(false, nil))
	if err == nil && x.relay(answer) {
		return true
	}
	f.counts.WithLabelValues("failed").Inc()
	return false
}

// senderMayDoBetter reports whether the reply to a forwarded read suffers from this node's load or
// its place in the network, so that the sender should serve the read itself.
func (x *Exchange) senderMayDoBetter() bool {
	return x.policy.PreferHome && (x.status >= 500 || x.status == http.StatusTooManyRequests || x.store.Gaps() > 0)
}
