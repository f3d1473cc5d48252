package httpapi

import (
	"context"
	"fmt"
	"mime"
	"net/http"

	"github.com/danielgtaylor/huma/v2/queryparam"

	"grapevine/node/front/gateway"
	"grapevine/services/integrations/changes"
	"grapevine/services/platform/ratelimit"
	"grapevine/services/social"
	"grapevine/store"
)

// exchange is a request of this API and its reply.
type exchange struct {
	*gateway.Exchange
	api *api
	r   *http.Request // Exchange.Request
	who social.Identity
	key changes.Key // of the application that makes the request; zero for an operator

	isMember   bool // the client has proved an account, although the route does not set who
	signs      bool // the body is JSON whose media URLs need signatures
	awaitsETag bool // the header is held back until the body is written
}

type exchangeKey struct{}

func exchangeOf(ctx context.Context) *exchange {
	return ctx.Value(exchangeKey{}).(*exchange)
}

// viewer returns the account that a request acts for. It is anonymous if the operation
// does not check tokens or the request has none.
func viewer(ctx context.Context) social.Identity { return exchangeOf(ctx).who }

// Serve implements gateway.Front.
func (a *api) Serve(g *gateway.Exchange) {
	x := &exchange{Exchange: g, api: a}
	ctx := ratelimit.WithReport(g.Request.Context(), x.reportQuota)
	x.r = g.Request.WithContext(context.WithValue(ctx, exchangeKey{}, x))
	g.Request = x.r
	if err := x.useOwnPath(); err != nil {
		x.Fail(err)
		return
	}
	if err := x.check(); err != nil {
		x.Fail(err)
		return
	}
	if err := x.admit(); err != nil {
		x.Fail(err)
		return
	}
	a.mux.ServeHTTP(x, x.r)
	if x.awaitsETag && x.Status() == 0 {
		_, _ = x.Write(nil) // the body is empty
	}
}

// reportQuota adds the remaining rate limit to the reply, in the format of
// draft-ietf-httpapi-ratelimit-headers-12: at most "a" tokens can be used in the next "w" seconds.
// Earlier drafts call these "r" and "t".
func (x *exchange) reportQuota(name string, q ratelimit.Quota) {
	next := ratelimit.Seconds(q.Next)
	x.Header().Set("RateLimit-Policy", fmt.Sprintf("%q;q=%d;w=%d", name, q.Limit, ratelimit.Seconds(q.Window)))
	x.Header().Set("RateLimit", fmt.Sprintf("%q;a=%d;w=%d;r=%d;t=%d", name, q.Remaining, next, q.Remaining, next))
}

// check validates what all operations have in common.
func (x *exchange) check() error {
	if err := x.checkListener(); err != nil || !isVersioned(x.r.URL.Path) {
		return err
	}
	if err := checkURL(x.r.URL); err != nil {
		return err
	}
	if err := readStoreOptions(x.r.URL.RawQuery, store.RequestOf(x.r.Context())); err != nil {
		return err
	}
	return x.checkBody()
}

// readStoreOptions reads durability and consistency from a query.
func readStoreOptions(query string, req *store.Request) error {
	switch d := queryparam.Get(query, "durability"); d {
	case "":
	case "1", "2", "3":
		req.Durability = int(d[0] - '0')
	case "all":
		req.Durability = store.All
	default:
		return gateway.NewError(gateway.Invalid, "durability", "must be 1, 2, 3 or all")
	}
	switch queryparam.Get(query, "consistency") {
	case "", "one":
	case "quorum":
		req.Consistency = store.Quorum
	default:
		return gateway.NewError(gateway.Invalid, "consistency", "must be one or quorum")
	}
	return nil
}

// checkBody checks the encoding of a JSON body: encoding/json would silently replace invalid
// UTF-8 and so change the client's text.
func (x *exchange) checkBody() error {
	body := x.Body()
	if body == nil {
		return nil
	}
	if field, found := invalidText(body); found {
		return gateway.NewError(gateway.BadRequest, field, "is not valid UTF-8, or contains an unpaired surrogate")
	}
	switch kind, _, _ := mime.ParseMediaType(x.r.Header.Get("Content-Type")); kind {
	case "application/json", // in any spelling
		"application/x-www-form-urlencoded", "text/plain": // the defaults of curl and fetch; no operation accepts these types
		x.r.Header.Set("Content-Type", "application/json")
	}
	return nil
}
