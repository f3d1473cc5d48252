package httpapi

import (
	"net/http/httptest"
	"testing"
	"time"
)

func TestEveryTimeInAQueryMayHaveAnUnescapedPlus(t *testing.T) {
	t.Parallel()
	a, w := newAPI(t, nil)
	spellings := []string{
		"2026-01-05T15:00:00+02:00", "2026-01-05T15:00:00%2B02:00", "2026-01-05T15%3A00%3A00.000%2002%3A00",
		"2026-01-05+15:00:00+02:00", "2026-01-05%2008:00:00-05:00", "2026-01-05T13:00:00Z",
	}
	tried := 0
	for _, op := range operationsOf(a) {
		for _, p := range op.Parameters {
			if p.In != "query" || p.Schema.Format != "date-time" {
				continue
			}
			tried++
			for _, at := range spellings {
				r, rec := httptest.NewRequest(op.Method, target(op.path, aliceID)+"?partition=1&"+p.Name+"="+at, nil), httptest.NewRecorder()
				op.authorize(r)
				if a.ServeHTTP(rec, r); rec.Code != op.success() {
					t.Errorf("%s with %s=%s: %d %s", op, p.Name, at, rec.Code, rec.Body)
				}
			}
		}
	}
	if tried < 10 {
		t.Errorf("only %d parameters are declared as times", tried)
	}
	for _, at := range spellings {
		send(a, "GET", "/v1/search?q=a+b%2Bc&since="+at, "")
		if s := w.search; s.Query != "a b+c" || !s.Since.Equal(time.Date(2026, 1, 5, 13, 0, 0, 0, time.UTC)) {
			t.Errorf("%s: the service got %+v", at, s)
		}
	}
}
