package content_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/testnet/realnode"
)

func TestLocalPageGetsPreviewIfOperatorAllows(t *testing.T) {
	t.Parallel()
	var asked atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		asked.Add(1)
		fmt.Fprint(w, "<!doctype html><title>Grapes</title>")
	}))
	t.Cleanup(server.Close)
	for _, c := range []struct {
		change func(*config.Config)
		asked  int32
		wrong  string
	}{
		{func(c *config.Config) { c.WebhookAllowPrivate = true }, 0, "link previews are disabled"},
		{func(c *config.Config) { c.LinkPreviews = true }, 0, "ports 80 and 443"},
		{func(c *config.Config) { c.WebhookAllowPrivate, c.LinkPreviews = true, true }, 1, ""},
	} {
		cfg := config.Default(t.TempDir())
		c.change(&cfg)
		at := client.New("http://" + realnode.Start(t, cfg).HTTP)
		ada, err := at.SignUp(t.Context(), client.SignUp{Username: "ada", Password: "a long password"})
		if err != nil {
			t.Fatal(err)
		}
		at = at.With(client.WithToken(ada.Session.Token))
		post, err := at.Post(t.Context(), client.NewPost{Text: "ripe: " + server.URL + "/grapes"})
		if err != nil {
			t.Fatal(err)
		}
		p, err := at.Preview(t.Context(), post.ID)
		if err != nil || p.URL != server.URL+"/grapes" || (p.Title == "Grapes") != (c.wrong == "") || !strings.Contains(p.Missing, c.wrong) {
			t.Errorf("got %+v, %v, want %s", p, err, c.wrong)
		}
		if n := asked.Load(); n != c.asked {
			t.Errorf("the website was asked %d times, want %d", n, c.asked)
		}
	}
}
