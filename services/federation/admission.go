package federation

import (
	"net"
	"sync"
	"time"

	"golang.org/x/net/publicsuffix"

	"grapevine/services/platform/delivery"
	"grapevine/services/platform/ratelimit"
)

// What one node takes from other servers. Beyond that they get a 429, and send it again later.
const (
	// Activities of a site with a valid signature.
	activityBurst, activityInterval = 2000, 5 * time.Millisecond
	reportsPerHour                  = 60
	// Jobs that wait for their turn. Above busyBacklog, a server may have only its equal share of that.
	serverBacklog, busyBacklog, fullBacklog = 1000, 5000, 20_000
)

// admission keeps one server from crowding out other servers and members.
type admission struct {
	requests            shares
	activities, reports *ratelimit.Limiter
	backlog             delivery.Backlog
}

func newAdmission(maxRequests int) *admission {
	return &admission{
		requests:   shares{each: max(maxRequests/4, 1), all: max(maxRequests, 1), what: "requests"},
		activities: ratelimit.New(activityBurst, activityInterval, "this server sends too many activities"),
		reports:    ratelimit.New(reportsPerHour, time.Hour/reportsPerHour, "this server sends too many reports"),
	}
}

// siteOf returns the registered domain of a host, so that subdomains do not multiply a limit.
func siteOf(host string) string {
	if _, _, err := net.SplitHostPort(host); err == nil || net.ParseIP(host) != nil {
		return host
	}
	if site, err := publicsuffix.EffectiveTLDPlusOne(host); err == nil {
		return site
	}
	return host
}

// admitActivity fails with a *ratelimit.Error if a server has sent more than its share.
func (a *admission) admitActivity(now time.Time, host string) error {
	own, total, hosts := a.backlog.Of(host)
	if own >= serverBacklog || total >= fullBacklog || total >= busyBacklog && own > busyBacklog/hosts {
		return &ratelimit.Error{Reason: "too many activities of this server are waiting", RetryAfter: 30 * time.Second}
	}
	return a.activities.Take(now, siteOf(host))
}

// shares limits what is in progress, for each site and in total.
type shares struct {
	each, all int
	what      string

	mu     sync.Mutex
	bySite map[string]int
	total  int
}

// begin fails with a *ratelimit.Error if there is no room. Otherwise the caller must call end.
func (s *shares) begin(host string) (end func(), _ error) {
	site := siteOf(host)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.bySite[site] == s.each || s.total == s.all {
		return nil, &ratelimit.Error{Reason: "there are too many " + s.what + " at once", RetryAfter: 5 * time.Second}
	}
	if s.bySite == nil {
		s.bySite = map[string]int{}
	}
	s.bySite[site]++
	s.total++
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.total--
		if s.bySite[site]--; s.bySite[site] == 0 {
			delete(s.bySite, site)
		}
	}, nil
}
