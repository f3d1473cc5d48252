package outbound_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"

	"grapevine/node/outbound"
)

func TestReaderFollowsRedirects(t *testing.T) {
	t.Parallel()
	server := receive(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Referer") != "" || r.Header.Get("Cookie") != "" {
			t.Errorf("the website learns %v", r.Header)
		}
		switch r.URL.Path {
		case "/old":
			http.SetCookie(w, &http.Cookie{Name: "a", Value: "b"})
			http.Redirect(w, r, "/new", http.StatusMovedPermanently)
		case "/loop":
			http.Redirect(w, r, "/loop", http.StatusFound)
		case "/new":
			w.Header().Set("Content-Type", "text/html")
			fmt.Fprint(w, "here")
		default:
			http.NotFound(w, r)
		}
	})
	reader := outbound.NewReader(nil, true)
	kind, content, err := reader.Get(t.Context(), server.URL+"/old")
	if err != nil {
		t.Fatal(err)
	}
	defer content.Close()
	if text, err := io.ReadAll(content); err != nil || kind != "text/html" || string(text) != "here" {
		t.Errorf("got %s %q, %v", kind, text, err)
	}
	for path, want := range map[string]string{"/loop": "too many redirects", "/none": "answered 404"} {
		if _, _, err := reader.Get(t.Context(), server.URL+path); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", path, err)
		}
	}
}

func TestReaderRejectsNonWebsiteURLs(t *testing.T) {
	t.Parallel()
	var asked atomic.Int32
	server := receive(t, func(w http.ResponseWriter, r *http.Request) {
		asked.Add(1)
		http.Redirect(w, r, strings.Replace("http://"+r.Host, "//", "//a:b@", 1), http.StatusFound)
	})
	for _, c := range []struct {
		address string
		anyPort bool
		asked   int32
	}{{server.URL, false, 0}, {strings.Replace(server.URL, "//", "//a:b@", 1), true, 0}, {server.URL, true, 1}} {
		_, _, err := outbound.NewReader(nil, c.anyPort).Get(t.Context(), c.address)
		if err == nil || !strings.Contains(err.Error(), "ports 80 and 443") || asked.Load() != c.asked {
			t.Errorf("%s: %v, asked %d times", c.address, err, asked.Load())
		}
	}
}

func TestRedirectToForbiddenAddressIsRejected(t *testing.T) {
	t.Parallel()
	var reached atomic.Bool
	inside := receive(t, func(http.ResponseWriter, *http.Request) { reached.Store(true) })
	outside := receive(t, func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, inside.URL, http.StatusFound) })
	var dialled atomic.Int32
	first := func(netip.Addr) bool { return dialled.Add(1) == 1 }
	if _, _, err := outbound.NewReader(first, true).Get(context.Background(), outside.URL); err == nil || !strings.Contains(err.Error(), "webhook-allow-private") || reached.Load() {
		t.Errorf("%v; reached: %t", err, reached.Load())
	}
	if _, _, err := outbound.NewReader(outbound.Public, true).Get(context.Background(), inside.URL); err == nil || reached.Load() {
		t.Errorf("%v; reached: %t", err, reached.Load())
	}
}
