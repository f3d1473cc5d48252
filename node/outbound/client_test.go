package outbound_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"grapevine/node/outbound"
	"grapevine/services/platform/delivery"
)

func TestClientRefusesPrivateAddressesOtherPortsAndPasswords(t *testing.T) {
	t.Parallel()
	server := receive(t, func(_ http.ResponseWriter, r *http.Request) { t.Errorf("a request for %s arrived", r.Host) })
	for _, c := range []struct {
		client    *outbound.Client
		url, want string
	}{
		{outbound.NewClient(outbound.Public, true), server.URL, "not a public address"},
		{outbound.NewClient(outbound.Public, true), strings.Replace(server.URL, "127.0.0.1", "localhost", 1), "not a public address"},
		{outbound.NewClient(nil, false), server.URL, "ports 80 and 443"},
		{outbound.NewClient(nil, true), strings.Replace(server.URL, "//", "//a:b@", 1), "password"},
	} {
		if _, err := c.client.Do(t.Context(), delivery.Request{URL: c.url}); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.url, err, c.want)
		}
	}
}

func TestClientReturnsARedirectInsteadOfFollowingIt(t *testing.T) {
	t.Parallel()
	server := receive(t, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		w.Header().Set("Location", "/elsewhere")
		w.Header().Set("Retry-After", "30")
		w.Header().Set("Content-Type", "text/plain")
		w.WriteHeader(http.StatusTemporaryRedirect)
		fmt.Fprint(w, r.Method, r.URL, r.Header["Signature"], string(body))
	})
	client := outbound.NewClient(nil, true)
	defer client.Close()
	for want, body := range map[string][]byte{"GET/a [s]": nil, "POST/a [s]b": []byte("b")} {
		r, err := client.Do(t.Context(), delivery.Request{URL: server.URL + "/a", Header: map[string]string{"signature": "s"}, Body: body})
		if err != nil {
			t.Fatal(err)
		}
		echo, _ := io.ReadAll(r.Body)
		r.Body.Close()
		if got := fmt.Sprintf("%d %s %v %s %s", r.Status, r.Location, r.RetryAfter, r.ContentType, echo); got != "307 /elsewhere 30s text/plain "+want {
			t.Errorf("got %s", got)
		}
	}
}

func TestClientStopsReadingWhenItsContextEnds(t *testing.T) {
	t.Parallel()
	server := receive(t, func(w http.ResponseWriter, r *http.Request) {
		w.(http.Flusher).Flush()
		<-r.Context().Done()
	})
	ctx, cancel := context.WithCancel(t.Context())
	r, err := outbound.NewClient(nil, true).Do(ctx, delivery.Request{URL: server.URL})
	if cancel(); err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	if _, err := io.ReadAll(r.Body); err == nil {
		t.Error("the response counts as complete")
	}
}

func TestReaderAvoidsBlockedHostsAlsoAfterARedirect(t *testing.T) {
	t.Parallel()
	var asked atomic.Int32
	blocked := receive(t, func(http.ResponseWriter, *http.Request) { asked.Add(1) })
	other := receive(t, http.RedirectHandler(blocked.URL, http.StatusFound).ServeHTTP)
	reader := outbound.NewReader(nil, true).Except(func(_ context.Context, host string) bool { return "http://"+host == blocked.URL })
	for _, url := range []string{blocked.URL, other.URL} {
		if _, _, err := reader.Get(t.Context(), url); err == nil || !strings.Contains(err.Error(), "blocks the domain") || asked.Load() > 0 {
			t.Errorf("%s: %v, after %d requests", url, err, asked.Load())
		}
	}
}
