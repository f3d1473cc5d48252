package content_test

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// homepages implements previews.Web.
type homepages struct{ sync.Map }

func (h *homepages) Get(ctx context.Context, url string) (string, io.ReadCloser, error) {
	page, ok := h.Load(url)
	if !ok {
		<-ctx.Done()
		return "", nil, ctx.Err()
	}
	return "text/html", io.NopCloser(strings.NewReader(fmt.Sprint(page))), nil
}

func TestALinkIsVerifiedWhileItsPageLinksBack(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const hers, others, silent = "https://ada.example/", "https://other.example/", "https://silent.example/"
		w, web := simcluster.Sharded.Open(t, simcluster.LAN, nil), &homepages{}
		w.Configure = func(cfg *config.Config, deps *node.Deps) { cfg.PublicURL, deps.Web = "https://social.example", web }
		web.Store(hers, `<a rel="noopener ME" href="https://social.example/@Ada">`)
		web.Store(others, `<a href="https://social.example/@ada"><link rel=me href="https://social.example/@adam"><!-- <a rel=me href="https://social.example/@ada"> -->`)
		save := func(links ...string) (verified []bool) {
			var fields []social.ProfileField
			for _, link := range links {
				fields = append(fields, social.ProfileField{Name: "Site", Value: link})
			}
			u := testenv.Must(w.As("ada", 0).UpdateUser(t.Context(), "me", client.UserPatch{Fields: &fields}))
			time.Sleep(time.Minute)
			var shown struct{ Fields []map[string]any }
			w.Expect(200, 0, nil, "GET", "/api/v1/accounts/"+u.ID, nil, &shown)
			for _, f := range shown.Fields {
				verified = append(verified, f["verified_at"] != nil)
			}
			return verified
		}
		w.Run(func() {
			w.Join("ada")
			w.Equal("[false true false]", save(silent, hers, others))
			web.Delete(hers)
			w.Equal("[true]", save(hers))
			web.Store(hers, "Sold")
			w.Equal("[false]", save(hers))
		})
	})
}
