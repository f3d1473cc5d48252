// Package finding declares everything that can be wrong with a cluster: each kind once, with its code, severity and
// advice. The part that notices a fault says what it has seen, with Code.Found.
package finding

import (
	"fmt"
	"slices"
	"strings"

	"grapevine/node/apitypes"
)

// Code identifies a kind of finding. Programs and alerts rely on it, so it never changes.
type Code string

// Kind is the declaration of a Code.
type Kind struct {
	Code     Code
	Severity string // one of apitypes.Health…
	// Check is the name under which doctor lists it.
	Check string
	// Advice says what to do. A finding may fill in its placeholders, which are in capitals, or be more specific.
	Advice string
	// Lack is its name in apitypes.AdminOverview.Lacks, if it has one.
	Lack string
}

const (
	failing  = apitypes.HealthFailing
	degraded = apitypes.HealthDegraded
	warning  = apitypes.HealthWarning
)

// All returns the declarations of all codes.
func All() []Kind {
	return slices.Concat(clusterKinds(), nodeKinds(), serviceKinds(), warningKinds(), publicKinds())
}

// Kind returns the declaration. That of an unknown code, as from another release, has only the check.
func (c Code) Kind() Kind {
	for _, k := range All() {
		if k.Code == c {
			return k
		}
	}
	return Kind{Check: CheckStatus}
}

// Finding is an apitypes.Finding that is being worded.
type Finding apitypes.Finding

// Found returns a finding that says what is wrong, as fmt.Sprintf does.
func (c Code) Found(format string, args ...any) Finding {
	k := c.Kind()
	return Finding{Code: string(c), Severity: k.Severity, What: fmt.Sprintf(format, args...), Do: k.Advice}
}

// With replaces a placeholder in the advice.
func (f Finding) With(placeholder, value string) Finding {
	f.Do = strings.ReplaceAll(f.Do, placeholder, value)
	return f
}

// Advise replaces the advice with one that is more specific.
func (f Finding) Advise(do string) Finding {
	f.Do = do
	return f
}

// Causing adds consequences.
func (f Finding) Causing(follows ...string) Finding {
	f.Follows = append(f.Follows, follows...)
	return f
}

// OfCluster returns it as a finding of the cluster.
func (f Finding) OfCluster() apitypes.Finding { return apitypes.Finding(f) }

// OfNode returns it as a problem that a node reports of itself. A monitor sees those, so it must not name values of
// settings, files or members.
func (f Finding) OfNode() apitypes.HealthProblem {
	return apitypes.HealthProblem{Code: f.Code, Severity: f.Severity, What: f.What, Do: f.Do}
}

// IsProblem reports whether a finding of some severity makes the cluster unhealthy.
func IsProblem(severity string) bool { return severity == failing || severity == degraded }

// The checks of doctor.
const (
	CheckStatus        = "status"
	CheckDiskSpace     = "disks: space"
	CheckDiskSpeed     = "disks: speed"
	CheckCertificates  = "certificates"
	CheckClocks        = "clocks"
	CheckLinks         = "links"
	CheckVersions      = "versions"
	CheckConfiguration = "configuration"
	CheckSettings      = "settings"
	CheckPublicAccess  = "public access"
	CheckFederation    = "federation"
	CheckOverdueWork   = "overdue work"
	CheckBacklogs      = "backlogs"
	CheckStability     = "stability"
)
