package main

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/fxamacker/cbor/v2"

	"grapevine/node"
	"grapevine/node/config"
	"grapevine/services/social"
	"grapevine/services/transfer/takeover"
)

func TestDoctorNamesWhatKeepsOtherServersOut(t *testing.T) {
	t.Parallel()
	const domain = "example.com" // which the client of an httptest server sends to that server
	public := nodeFaults{publicURL: "https://" + domain}
	w := newFaultCluster(t, [3]nodeFaults{public, public, public})
	w.eventually("federation is on", func() bool { return strings.Contains(w.run("community", "set", "--federation", "open"), "permanent") })
	serve := w.nodes[0].Handler().ServeHTTP
	except := func(path string) http.HandlerFunc {
		return func(rw http.ResponseWriter, r *http.Request) {
			if strings.HasPrefix(r.URL.Path, path) {
				http.Error(rw, "Prove that you are human.", http.StatusForbidden)
				return
			}
			serve(rw, r)
		}
	}
	for says, proxy := range map[string]http.HandlerFunc{
		"": serve,
		"a proxy rewrites the Host header": func(rw http.ResponseWriter, r *http.Request) {
			r.Host = "127.0.0.1:7400"
			serve(rw, r)
		},
		"a proxy changes signed requests": func(rw http.ResponseWriter, r *http.Request) {
			r.Header.Del("Digest")
			serve(rw, r)
		},
		"other servers cannot find members":     except("/.well-known/"),
		"other servers cannot check signatures": except("/ap/"),
		"other servers cannot post to":          except("/ap/inbox"),
		"cannot be reached from here":           func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
	} {
		server := httptest.NewTLSServer(proxy)
		found := (&selfCheck{ctx: t.Context(), http: server.Client(), domain: domain}).visit()
		server.Close()
		if len(found) != min(len(says), 1) || says != "" && (!strings.Contains(found[0].What, says) || found[0].Do == "") {
			t.Errorf("found %+v, want %q", found, says)
		}
	}

	// After a takeover, the actor and the inbox have Mastodon's paths.
	for _, step := range []takeover.Request{{Begin: &takeover.Begin{Domain: domain}}, {Run: 1, Finish: &takeover.Finish{Settings: social.SettingsPatch{SignUp: new(social.SignUpOpen)}}}} {
		step.Release = node.Version()
		body, err := cbor.Marshal(step)
		request, reply := httptest.NewRequest(http.MethodPost, "/v1/cluster/takeover", bytes.NewReader(body)), httptest.NewRecorder()
		request.Header.Set("Authorization", "Bearer "+config.Secret{1}.OperatorToken())
		if serve(reply, request); err != nil || reply.Code != http.StatusOK {
			t.Fatal(err, reply.Body)
		}
	}
	server := httptest.NewTLSServer(except("/ap/"))
	defer server.Close()
	if found := (&selfCheck{ctx: t.Context(), http: server.Client(), domain: domain}).visit(); len(found) > 0 {
		t.Errorf("after a takeover: found %+v", found)
	}
}

func TestDoctorBelievesMostOtherServersAboutTheTime(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		aheadOfHere time.Duration
		others      []int // how far their clocks are ahead
		says        string
	}{
		{time.Minute, nil, ""},
		{time.Hour, []int{0, 0}, "1h0m0s ahead of this machine's"},
		{time.Hour, []int{-1, 0, 9000}, ""},
		{0, []int{0, 600, 601}, "10m0s behind those of most other servers"},
	} {
		servers := []social.Server{{}}
		for _, ahead := range c.others {
			servers = append(servers, social.Server{ClockAhead: &ahead})
		}
		if found := wrongClock(c.aheadOfHere, servers); len(found) != min(len(c.says), 1) || c.says != "" && !strings.Contains(found[0].What, c.says) {
			t.Errorf("%+v: found %+v", c, found)
		}
	}
}
