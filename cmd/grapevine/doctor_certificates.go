package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"grapevine/node/apitypes"
	"grapevine/node/client"
)

// A certificate is reported when it has less than expiryWarning left, and less than a sixth of its
// lifetime. ACME clients renew at a third, so healthy short-lived certificates are not reported.
const expiryWarning = 14 * 24 * time.Hour

// certificates finds TLS certificates that are missing, about to expire, or cannot be replaced.
// Nodes with the same problem share a finding.
func (x examination) certificates() (found []client.Finding) {
	nodes := slices.DeleteFunc(slices.Clone(x.overview.Nodes), func(r client.NodeReport) bool { return r.Certificate == nil })
	slices.SortStableFunc(nodes, func(a, b client.NodeReport) int { return a.Certificate.NextOrder.Compare(b.Certificate.NextOrder) })
	affected := map[string][]string{}
	for _, r := range nodes {
		f, bad := certificateFinding(*r.Certificate, x.overview.At)
		if !bad {
			continue
		}
		if affected[f.What] == nil {
			found = append(found, f)
		}
		affected[f.What] = append(affected[f.What], short(r.Member.ID))
	}
	for i, f := range found {
		found[i].What = fmt.Sprintf("node %s: %s", strings.Join(affected[f.What], ", "), f.What)
	}
	return found
}

func certificateFinding(c client.Certificate, now time.Time) (f client.Finding, bad bool) {
	const minute = "2006-01-02 15:04 UTC"
	name, end := "the certificate in --tls-cert", c.NotAfter.UTC().Format(minute)
	if c.Source == apitypes.CertificateACME {
		name = "the certificate for " + c.Host
	}
	switch left := c.NotAfter.Sub(now); {
	case c.NotAfter.IsZero():
		f = client.Finding{Severity: client.HealthFailing, What: "there is no certificate for " + c.Host + " yet, so HTTPS does not work"}
	case left <= 0:
		f = client.Finding{Severity: client.HealthFailing, What: name + " expired on " + end}
	case c.Failing || left < min(expiryWarning, c.NotAfter.Sub(c.NotBefore)/6):
		f = client.Finding{What: name + " expires on " + end}
	default:
		return f, false
	}
	if c.Failing {
		f.What += strings.TrimSuffix("; the last attempt to get a new one failed: "+c.Error, ": ")
	}
	switch {
	case c.Failing:
		f.Do = cmp.Or(c.Do, "run `grapevine doctor --secret-file FILE` to see why")
	case c.Source == apitypes.CertificateACME:
		f.Do = "wait a minute for the order; if it does not arrive, look for \"certificate\" in the logs of the nodes"
	default:
		f.Do = "renew it and replace the files, which the node reloads without a restart; or use --acme instead, which renews automatically"
	}
	if c.Failing && c.NextOrder.After(now) {
		f.Do += "; the next attempt is in " + c.NextOrder.Sub(now).Round(time.Second).String()
	}
	return f, true
}
