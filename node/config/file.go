package config

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"go.yaml.in/yaml/v4"
)

// entry is a setting in a file.
type entry struct {
	values []string
	place  string // FILE:LINE
}

// parseFile reads the settings from a YAML mapping, which may be a JSON object.
func parseFile(path string, text []byte) (map[string]entry, []error) {
	var document yaml.Node
	for documents := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var next yaml.Node
		err := documents.Decode(&next)
		if errors.Is(err, io.EOF) {
			break
		}
		switch {
		case err != nil:
			return nil, []error{fmt.Errorf("--config: %s is not YAML: %s", path, syntaxError(err))}
		case document.IsZero():
			document = next
		case len(next.Content) > 0 && next.Content[0].ShortTag() != "!!null":
			return nil, []error{fmt.Errorf("--config: %s has a second document on line %d; remove the --- before it",
				path, next.Content[0].Line)}
		}
	}
	if len(document.Content) == 0 {
		return nil, nil // nothing but comments
	}
	root := document.Content[0]
	if root.Kind != yaml.MappingNode {
		return nil, []error{fmt.Errorf("--config: %s must contain lines of the form NAME: VALUE", path)}
	}
	out := map[string]entry{}
	var all []error
	for i := 0; i+1 < len(root.Content); i += 2 {
		key, value := root.Content[i], root.Content[i+1]
		place := fmt.Sprintf("%s:%d", path, key.Line)
		values, err := valuesOf(value)
		switch _, twice := out[key.Value]; {
		case !isSetting(key.Value):
			err = fmt.Errorf("is not a setting; did you mean %s?", nearest(key.Value))
		case twice:
			err = errors.New("is set twice; remove one")
		}
		if err != nil {
			all = append(all, fmt.Errorf("%s: %s: %w", place, key.Value, err))
			continue
		}
		out[key.Value] = entry{values, place}
	}
	return out, all
}

// syntaxError words an error of the parser. That may notice a mistake, such as an open quote, only on a later line.
func syntaxError(err error) string {
	text := strings.TrimPrefix(err.Error(), "yaml: ")
	if e, ok := errors.AsType[*yaml.LoadError](err); ok && e.ContextMsg != "" && e.ContextMark.Line < e.Mark.Line {
		text += fmt.Sprintf(" %s that begins on line %d", e.ContextMsg, e.ContextMark.Line)
	}
	return text
}

// valuesOf returns the text of a scalar, or of the scalars of a list.
func valuesOf(n *yaml.Node) ([]string, error) {
	if n.Kind == yaml.ScalarNode && n.Tag != "!!null" {
		return []string{n.Value}, nil
	}
	if n.Kind != yaml.SequenceNode {
		return nil, errors.New("must have a value, or a list of values in [ ]")
	}
	out := []string{}
	for _, item := range n.Content {
		if item.Kind != yaml.ScalarNode || item.Tag == "!!null" {
			return nil, errors.New("must be a list of plain values")
		}
		out = append(out, item.Value)
	}
	return out, nil
}

func isSetting(name string) bool {
	for _, f := range table() {
		if f.name == name {
			return true
		}
	}
	return false
}

// nearest returns the setting with the most similar name.
func nearest(name string) string {
	best, least := "", len(name)+100
	for _, f := range table() {
		if d := distance(name, f.name); d < least {
			best, least = f.name, d
		}
	}
	return best
}

// maxName is the maximum number of bytes of a name that are compared.
const maxName = 64

// distance returns how many bytes must be inserted, deleted, changed or swapped with the
// next to turn a into b (optimal string alignment).
func distance(a, b string) int {
	a = a[:min(len(a), maxName)]
	rows := make([][]int, len(a)+1)
	for i := range rows {
		rows[i] = make([]int, len(b)+1)
		rows[i][0] = i
	}
	for j := range rows[0] {
		rows[0][j] = j
	}
	for i := 1; i <= len(a); i++ {
		for j := 1; j <= len(b); j++ {
			change := rows[i-1][j-1]
			if a[i-1] != b[j-1] {
				change++
			}
			rows[i][j] = min(change, rows[i-1][j]+1, rows[i][j-1]+1)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				rows[i][j] = min(rows[i][j], rows[i-2][j-2]+1)
			}
		}
	}
	return rows[len(a)][len(b)]
}
