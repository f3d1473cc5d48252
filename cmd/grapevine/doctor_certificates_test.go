package main

import (
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/health"
)

func TestDoctorReportsCertificatesBeforeTheyExpire(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	lasting := func(source string, lifetime, left time.Duration) client.Certificate {
		return client.Certificate{Source: source, Host: "social.test", NotBefore: now.Add(left - lifetime), NotAfter: now.Add(left)}
	}
	failing := func(c client.Certificate, why, do string) client.Certificate {
		c.Failing, c.Error, c.Do, c.NextOrder = true, why, do, now.Add(time.Minute)
		return c
	}
	none := client.Certificate{Source: "acme", Host: "social.test"}
	for name, c := range map[string]struct {
		certificate client.Certificate
		want        string
	}{
		"a fresh file":          {lasting("file", 365*day, 15*day), ""},
		"a short-lived one":     {lasting("acme", 6*day, 2*day), ""},
		"a file near its end":   {lasting("file", 365*day, 13*day), "--tls-cert expires on 2030-01-14 00:00 UTC | renew it"},
		"an expired file":       {lasting("file", 90*day, -day), "--tls-cert expired on 2029-12-31"},
		"a late renewal":        {lasting("acme", 6*day, day/2), "for social.test expires on 2030-01-01 12:00"},
		"a failed renewal":      {failing(lasting("acme", 90*day, 29*day), "refused", "open it"), "failed: refused | open it; the next attempt is in 1m0s"},
		"the first order":       {none, "no certificate for social.test yet, so HTTPS does not work | wait"},
		"a failure, to anybody": {failing(none, "", ""), "failed | run `grapevine doctor --secret-file FILE`"},
	} {
		x := examination{overview: client.Overview{At: now, Nodes: []client.NodeReport{
			{Member: client.Member{ID: "a"}, Certificate: &c.certificate}, {Member: client.Member{ID: "b"}, Certificate: &c.certificate}, {},
		}}}
		found := health.Review(x.overview)
		if c.want == "" && len(found) == 0 {
			continue
		}
		if c.want == "" || len(found) != 1 || !strings.HasPrefix(found[0].What, "node a, b: ") || !strings.Contains(found[0].What+" | "+found[0].Do, c.want) {
			t.Errorf("%s: got %+v, want %q", name, found, c.want)
		}
	}
}
