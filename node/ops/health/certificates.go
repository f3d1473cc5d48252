package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"grapevine/node/apitypes"
	"grapevine/node/ops/finding"
)

// A certificate is reported when it has less than expiryWarning left, and less than a sixth of its
// lifetime. ACME clients renew at a third, so healthy short-lived certificates are not reported.
const expiryWarning = 14 * 24 * time.Hour

// certificates finds TLS certificates that are missing, about to expire, or cannot be replaced.
// Nodes with the same problem share a finding.
func (o review) certificates() (found []finding.Finding) {
	nodes := o.where(func(r apitypes.NodeReport) bool { return r.Certificate != nil })
	slices.SortStableFunc(nodes, func(a, b apitypes.NodeReport) int {
		return a.Certificate.NextOrder.Compare(b.Certificate.NextOrder)
	})
	affected := map[string][]string{}
	for _, r := range nodes {
		f, bad := certificateFinding(*r.Certificate, o.At)
		if !bad {
			continue
		}
		if affected[f.What] == nil {
			found = append(found, f)
		}
		affected[f.What] = append(affected[f.What], shortID(r.Member.ID))
	}
	for i, f := range found {
		found[i].What = fmt.Sprintf("node %s: %s", strings.Join(affected[f.What], ", "), f.What)
	}
	return found
}

func certificateFinding(c apitypes.Certificate, now time.Time) (f finding.Finding, bad bool) {
	const minute = "2006-01-02 15:04 UTC"
	name, end := "the certificate in --tls-cert", c.NotAfter.UTC().Format(minute)
	if c.Source == apitypes.CertificateACME {
		name = "the certificate for " + c.Host
	}
	const missing = "there is no certificate for %s yet, so HTTPS does not work"
	switch left := c.NotAfter.Sub(now); {
	case c.NotAfter.IsZero() && c.Failing:
		f = finding.CertificateMissing.Found(missing, c.Host)
	case c.NotAfter.IsZero():
		f = finding.CertificatePending.Found(missing, c.Host)
	case left <= 0:
		f = finding.CertificateExpired.Found("%s expired on %s", name, end)
	case c.Failing:
		f = finding.CertificateNotRenewed.Found("%s expires on %s", name, end)
	case left < min(expiryWarning, c.NotAfter.Sub(c.NotBefore)/6):
		f = finding.CertificateExpiring.Found("%s expires on %s", name, end)
	default:
		return f, false
	}
	switch {
	case c.Failing:
		f.What += strings.TrimSuffix("; the last attempt to get a new one failed: "+c.Error, ": ")
		f.Do = cmp.Or(c.Do, finding.CertificateNotRenewed.Kind().Advice)
	case c.Source == apitypes.CertificateACME:
		f.Do = finding.CertificatePending.Kind().Advice
	}
	if c.Failing && c.NextOrder.After(now) {
		f.Do += "; the next attempt is in " + c.NextOrder.Sub(now).Round(time.Second).String()
	}
	return f, true
}
