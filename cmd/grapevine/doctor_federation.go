package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/rsa"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"grapevine/node/ops/finding"
	"grapevine/services/federation"
	"grapevine/services/federation/activitypub"
	"grapevine/services/social"
	"grapevine/services/transfer/takeover/oldids"
)

// maxClockError is the error of a clock from which some servers refuse its signatures.
const maxClockError = 2 * time.Minute

// federationPaths are those that a proxy must pass on.
const federationPaths = "/.well-known/ and /ap/"

// selfCheck visits the community through its public URL, as another server would.
type selfCheck struct {
	ctx    context.Context
	http   *http.Client
	domain string
	ahead  time.Duration // of the clock in the last reply, against this machine's
}

// checkFederation returns what keeps other servers from talking to the community, if it federates.
func checkFederation(c *console, timeout time.Duration) []finding.Finding {
	settings, err := c.client.Settings(c.ctx)
	if err != nil || !settings.Federation.On() { // other checks report a cluster that cannot answer
		return nil
	}
	ctx, cancel := context.WithTimeout(c.ctx, max(timeout, 10*time.Second))
	defer cancel()
	s := &selfCheck{ctx: ctx, http: c.client.HTTPClient(), domain: settings.FederationDomain}
	found := s.visit()
	servers, _ := c.client.Servers(c.ctx, social.ServerQuery{Order: "followers"}, social.PageRequest{}) // not without the operator token
	return append(found, wrongClock(s.ahead, servers.Items)...)
}

func (s *selfCheck) send(method, url string, header map[string]string, body []byte) (status int, reply []byte, _ error) {
	request, err := http.NewRequestWithContext(s.ctx, method, url, bytes.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	request.Header.Set("Accept", activitypub.MediaType)
	for name, value := range header {
		request.Header.Set(name, value)
	}
	response, err := s.http.Do(request)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	if date, err := http.ParseTime(response.Header.Get("Date")); err == nil {
		s.ahead = time.Until(date)
	}
	reply, err = io.ReadAll(io.LimitReader(response.Body, activitypub.MaxDocument))
	return response.StatusCode, reply, err
}

// visit fetches WebFinger and the instance actor, and posts to the inbox. It stops at the first problem.
func (s *selfCheck) visit() []finding.Finding {
	base := "https://" + s.domain
	paths := federationPaths
	fingerURL, actorURL := base+"/.well-known/webfinger?resource=acct:"+federation.InstanceName+"@"+s.domain, base+federation.InstancePath
	status, body, err := s.send(http.MethodGet, fingerURL, nil, nil)
	if err != nil {
		return []finding.Finding{
			finding.FederationUnreachable.Found("%s cannot be reached from here, so other servers may fail too: %v", base, err),
		}
	}
	inboxURL := base + federation.InboxPath
	if f, _ := activitypub.ParseFinger(body); f.Actor == base+oldids.InstancePath { // the community has taken over Mastodon
		actorURL, inboxURL, paths = f.Actor, base+oldids.InboxPath, "all paths"
	} else if f.Actor != actorURL {
		return blocked(paths, "other servers cannot find members: %s answers with status %d, "+
			"and not with the community's WebFinger", fingerURL, status)
	}
	status, body, _ = s.send(http.MethodGet, actorURL, nil, nil)
	if actor, _ := activitypub.Parse(body); actor.Ref() != actorURL || len(actor.Keys) == 0 {
		return blocked(paths, "other servers cannot check signatures: %s answers with status %d, "+
			"and not with the actor and its key", actorURL, status)
	}
	return s.post(inboxURL, actorURL, paths)
}

// blocked returns the finding that a proxy does not pass on some paths.
func blocked(paths, format string, args ...any) []finding.Finding {
	return []finding.Finding{finding.FederationBlocked.Found(format, args...).With(federationPaths, paths)}
}

// post sends a signed request without an activity. The inbox checks all of a signature but its key before it
// finds that out.
func (s *selfCheck) post(inbox, actor, paths string) []finding.Finding {
	body := []byte("{ }")
	key, err := rsa.GenerateKey(rand.Reader, 1024) //nolint:gosec // nobody verifies it
	var header map[string]string
	if err == nil {
		header, err = activitypub.Sign(http.MethodPost, inbox, body, actor+"#doctor", key, time.Now().Add(s.ahead))
	}
	var status int
	if err == nil {
		status, body, err = s.send(http.MethodPost, inbox, header, body)
	}
	var reply struct{ Error string }
	_ = json.Unmarshal(body, &reply) // then it is not the node's
	switch {
	case status == http.StatusBadRequest && strings.HasPrefix(reply.Error, "type "):
		return nil
	case strings.Contains(reply.Error, "is for the host"):
		return []finding.Finding{finding.ProxyRewritesHost.Found(
			"a proxy rewrites the Host header, so every signature of another server is refused: %s", reply.Error)}
	case status == http.StatusUnauthorized && reply.Error != "":
		return []finding.Finding{finding.ProxyChangesRequests.Found(
			"a proxy changes signed requests, so they are refused: %s", reply.Error)}
	case err != nil:
		return blocked(paths, "other servers cannot post to %s: %v", inbox, err)
	}
	return blocked(paths, "other servers cannot post to %s: it answers with status %d", inbox, status)
}

// wrongClock compares the cluster's clock with those of other servers or, if too few are known, with this machine's.
func wrongClock(aheadOfHere time.Duration, servers []social.Server) []finding.Finding {
	var behind []int
	for _, s := range servers {
		if s.ClockAhead != nil {
			behind = append(behind, *s.ClockAhead)
		}
	}
	ahead, reference := aheadOfHere, "this machine's"
	if slices.Sort(behind); len(behind) >= 3 {
		ahead, reference = -time.Duration(behind[len(behind)/2])*time.Second, "those of most other servers"
	}
	if ahead.Abs() < maxClockError {
		return nil
	}
	direction := map[bool]string{true: "ahead of", false: "behind"}[ahead > 0]
	return []finding.Finding{finding.ClusterClockWrong.Found(
		"the cluster's clock is %s %s %s; servers refuse signatures with a wrong date",
		ahead.Abs().Round(time.Second), direction, reference)}
}
