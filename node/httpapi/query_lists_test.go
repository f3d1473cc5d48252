package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/services/social"
)

// listSamples has three items for each list in a query, by its name.
var listSamples = map[string][3]string{
	"ids": {"a", "b", "c"}, "kinds": {"like", "mention", "follow"}, "partitions": {"1", "2", "3"},
	"channels": {"public", "tag:a", "tag:b"}, "types": {"post", "user", "like"},
	"add": {"1", "2", "3:x"}, "remove": {"a", "b", "c"}, "weight": {"a:1", "b:2", "c:3"}, "zone": {"a:x", "b:y", "c:"},
	"keep": {"webhook~a", "webhook~b", "webhook~c"},
}

// typeRecorder is a fakeLive that records the types of events.
type typeRecorder struct{ fakeLive }

func (f typeRecorder) Open(
	ctx context.Context, who social.Identity, channels []string, after string, types ...string,
) (Stream, error) {
	f.recordRefs(types...)
	return f.fakeLive.Open(ctx, who, channels, after)
}

// eachQueryList calls test for every list in the OpenAPI document. Its ask sends a query, and returns the status and
// everything that came of it.
func eachQueryList(t *testing.T, test func(t *testing.T, p *huma.Param, ask func(query string) (int, string))) {
	a, w := newAPI(t, func(c *Config) { c.Live = typeRecorder{c.Live.(fakeLive)} })
	sealed := regexp.MustCompile(`"(next|id|cursor)":"[^"]*"|(?m)^id: .*`)
	soundsLikeList := regexp.MustCompile(`(?i)\bcommas?\b|\brepeated\b|\bIDs\b[^.]*\.$`)
	lists := 0
	for _, op := range operationsOf(a) {
		for _, p := range op.Parameters {
			if p.In != "query" {
				continue
			}
			if !isList(p.Schema) {
				isText := p.Schema.Type == huma.TypeString && p.Name != "source"
				if isText && soundsLikeList.MatchString(p.Description) {
					t.Errorf("%s of %s is described as a list, but its schema is not one", p.Name, op)
				}
				continue
			}
			lists++
			t.Run(op.OperationID+"/"+p.Name, func(t *testing.T) {
				test(t, p, func(query string) (int, string) {
					if op.OperationID == "stream" && p.Name != "channels" {
						query += "&channels=public"
					}
					w.refs = nil
					r := httptest.NewRequest(op.Method, target(op.path, aliceID)+"?"+query, nil)
					op.authorize(r)
					rec := httptest.NewRecorder()
					a.ServeHTTP(rec, r)
					body := sealed.ReplaceAllString(rec.Body.String(), "")
					return rec.Code, fmt.Sprintf("%q %q %q", w.refs, w.changes, body)
				})
			})
		}
	}
	if lists < len(listSamples) {
		t.Errorf("only %d parameters are declared as lists", lists)
	}
}

func TestEveryListInAQueryMayHaveCommasOrBeRepeated(t *testing.T) {
	t.Parallel()
	eachQueryList(t, func(t *testing.T, p *huma.Param, ask func(string) (int, string)) {
		items, ok := listSamples[p.Name]
		if !ok {
			t.Fatal("add three items to listSamples")
		}
		fill := strings.NewReplacer("LIST", p.Name, "ONE", items[0], "TWO", items[1], "THREE", items[2]).Replace
		_, want := ask(fill("LIST=ONE,TWO,THREE"))
		if _, fewer := ask(fill("LIST=ONE,TWO")); fewer == want {
			t.Errorf("the last item makes no difference: %s", want)
		}
		for _, form := range []string{
			"LIST=ONE,TWO,THREE", "LIST=ONE%2CTWO%2CTHREE", "LIST=ONE&LIST=TWO&LIST=THREE",
			"LIST=ONE,TWO&LIST=THREE", "LIST=ONE&other=1&LIST=TWO,THREE", "LIST=&LIST=ONE,TWO&LIST=THREE&LIST",
		} {
			if status, got := ask(fill(form)); status >= http.StatusMultipleChoices || got != want {
				t.Errorf("%s: %d %s, want %s", fill(form), status, got, want)
			}
		}
	})
}

func TestAListHasTheSameLimitInEveryForm(t *testing.T) {
	t.Parallel()
	eachQueryList(t, func(t *testing.T, p *huma.Param, ask func(string) (int, string)) {
		if p.Schema.MaxItems == nil {
			return // its service has the limit, and gets the same items in every form
		}
		tooMany := slices.Repeat([]string{listSamples[p.Name][0]}, *p.Schema.MaxItems+1)
		for _, separator := range []string{",", "&" + p.Name + "="} {
			if status, got := ask(p.Name + "=" + strings.Join(tooMany[1:], separator)); status != http.StatusOK {
				t.Errorf("as many as allowed, with %q: %d %s", separator, status, got)
			}
			status, got := ask(p.Name + "=" + strings.Join(tooMany, separator))
			if status != http.StatusUnprocessableEntity || !strings.Contains(got, string(social.CodeTooManyItems)) {
				t.Errorf("one more, with %q: %d %s", separator, status, got)
			}
		}
	})
}

func TestTheFirstValueCountsOfARepeatedParameterThatIsNoList(t *testing.T) {
	t.Parallel()
	a, w := newAPI(t, nil)
	rec := send(a, "GET", "/v1/search?q=a,b&q=c&limit=3&limit=many", "")
	if rec.Code != http.StatusOK || w.search.Query != "a,b" || w.cut.Limit != 3 {
		t.Errorf("status %d; the service got %+v and %+v", rec.Code, w.search, w.cut)
	}
}
