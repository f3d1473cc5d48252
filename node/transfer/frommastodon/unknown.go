package frommastodon

import (
	"context"
	_ "embed"
	"maps"
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

//go:embed known.yaml
var knownYAML []byte

// names is a list of names or patterns, with spaces between them.
type names string

func (all names) has(name string) bool {
	return slices.ContainsFunc(strings.Fields(string(all)), func(pattern string) bool {
		matches, _ := path.Match(pattern, name) // the patterns are valid
		return matches
	})
}

// maxUnknown is the number of unknown names of one kind that the report lists.
const maxUnknown = 1000

// settingNames is a query for the names of the server's settings and of members'. It does not parse JSON, which may be invalid.
const settingNames = `select var from settings where var is not null
	{{if has "users.settings"}} union select (regexp_matches(settings::text, '"([^"]+)"\s*:', 'g'))[1] from users {{else}} group by 1 {{end}}`

// listUnknown reports the names that known.yaml lacks, since any of them may restrict something. It never reports a value.
func (m *Migration) listUnknown(ctx context.Context) error {
	var known struct {
		Settings, Variables names
		Tables              map[string]names
	}
	if err := yaml.Unmarshal(knownYAML, &known); err != nil {
		return err
	}
	unknown := map[string]Note{}
	add := func(kind, name string) {
		n := unknown[kind]
		if n.Count++; n.Count <= maxUnknown {
			n.Examples = append(n.Examples, name)
		}
		unknown[kind] = n
	}
	for name := range m.source.columns {
		table, column, isColumn := strings.Cut(name, ".")
		switch columns, isKnown := known.Tables[table]; {
		case !isKnown && !isColumn:
			add("tables", name)
		case isKnown && isColumn && !(columns + " id created_at updated_at").has(column):
			add("columns", name)
		}
	}
	needed := neededVariables()
	for name, v := range m.cfg.Env.all {
		// Without a value, the name may be the last line of a key in Base64.
		if strings.Trim(v.value, "=") != "" && !known.Variables.has(name) && !slices.Contains(needed, name) {
			add("variables", name)
		}
	}
	var name string
	err := m.source.each(ctx, settingNames, nil, []any{&name}, func() error {
		if !known.Settings.has(name) {
			add("settings", name)
		}
		return nil
	})
	for _, kind := range slices.Sorted(maps.Keys(unknown)) {
		n := unknown[kind]
		n.Text = "unknown " + kind + " are left out; check that they restrict nothing"
		slices.Sort(n.Examples)
		n.IsList = true
		m.note(n)
	}
	return err
}
