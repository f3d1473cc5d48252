package health

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"grapevine/node/apitypes"
)

// Names replaces short node ids with node names. Nodes refer to one another by short ids, which are
// the same everywhere, so this is the last step before a text is displayed.
type Names struct {
	names, addresses map[string]string // by short id
	ids              *regexp.Regexp    // nil without nodes
}

// NamesOf returns the names of members.
func NamesOf(members []apitypes.Member) Names {
	n := Names{names: map[string]string{}, addresses: map[string]string{}}
	var ids []string
	for _, m := range members {
		id := shortID(m.ID)
		n.names[id] = cmp.Or(m.Name, id)
		if m.Gossip != "" {
			n.addresses[id] = n.names[id] + " (" + m.Gossip + ")"
		}
		ids = append(ids, regexp.QuoteMeta(id))
		for _, longer := range []string{m.ID, m.Name} { // these can end with the short id, and stay as they are
			if longer != id && strings.HasSuffix(longer, id) {
				n.names[longer], ids = longer, append(ids, regexp.QuoteMeta(longer))
			}
		}
	}
	if len(ids) > 0 {
		n.ids = regexp.MustCompile("`[^`]*`|" + strings.Join(ids, "|"))
	}
	return n
}

// In replaces the ids in a text with names. Each node's first mention outside a command also gets
// its address.
func (n Names) In(text string) string { return n.replace(text, n.addresses) }

// Short replaces the ids in a text with names, without addresses.
func (n Names) Short(text string) string { return n.replace(text, nil) }

func (n Names) replace(text string, places map[string]string) string {
	if n.ids == nil {
		return text
	}
	said := map[string]bool{}
	return n.ids.ReplaceAllStringFunc(text, func(found string) string {
		if strings.HasPrefix(found, "`") {
			return "`" + n.replace(found[1:len(found)-1], nil) + "`"
		}
		if place := places[found]; place != "" && !said[found] {
			said[found] = true
			return place
		}
		return n.names[found]
	})
}

// InFinding replaces the ids in a finding with names.
func (n Names) InFinding(f apitypes.Finding) apitypes.Finding {
	f.What, f.Do, f.Follows = n.In(f.What), n.Short(f.Do), slices.Clone(f.Follows)
	for i, text := range f.Follows {
		f.Follows[i] = n.Short(text)
	}
	return f
}

func (s Reports) names() Names {
	members := make([]apitypes.Member, len(s.Nodes))
	for i, n := range s.Nodes {
		members[i] = n.Member
	}
	return NamesOf(members)
}

// applyNames replaces the ids in the findings with names.
func (s Reports) applyNames(v *apitypes.ClusterHealth) {
	names := s.names()
	for i, f := range v.Problems {
		v.Problems[i] = names.InFinding(f)
	}
	for _, list := range [][]string{v.Notes, v.UnderWay, v.WhyNot} {
		for i := range list {
			list[i] = names.In(list[i])
		}
	}
}
