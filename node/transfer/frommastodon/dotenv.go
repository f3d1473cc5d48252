package frommastodon

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
)

// Mastodon reads its environment file with Ruby's dotenv. The Go libraries for the format differ from that in
// quotes and comments, and read a reference that they cannot resolve as empty, which turns a restriction off.

var (
	// assignment matches the beginning of a text. Its groups are the name and the value, which can span lines if it is quoted.
	assignment = regexp.MustCompile(`\A[ \t]*(?:export[ \t]+)?([\w.]+)(?:[ \t]*=|:[ \t])(\s*'(?:\\'|[^'])*'|\s*"(?:\\"|[^"])*"|[^#\n]*)[ \t]*(?:#.*)?\n`)
	escape     = regexp.MustCompile(`\\([^$])`)
	reference  = regexp.MustCompile(`\\\$|\$\(|\$\{[^}]*\}?|\$\w+`)
	word       = regexp.MustCompile(`\w+`)
)

// maxValue is the number of bytes that references can add to a value.
const maxValue = 4 << 10

// variable is the last assignment to a name.
type variable struct {
	value   string
	line    int
	problem string // why the value is not known. It quotes nothing of the value, which may be a secret
}

type variables map[string]variable

// parseDotenv returns the variables in a file. It runs no commands, and ignores this process's environment, which is not Mastodon's.
func parseDotenv(file string) variables {
	all := variables{}
	file = strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(file) + "\n"
	for line := 1; file != ""; {
		read := file[:strings.IndexByte(file, '\n')+1]
		if match := assignment.FindStringSubmatch(file); match != nil {
			read, all[match[1]] = match[0], all.resolve(strings.TrimSpace(match[2]), line)
		} else {
			all.addMalformed(read, line)
		}
		file, line = file[len(read):], line+strings.Count(read, "\n")
	}
	return all
}

// addMalformed marks the names in a line that assigns nothing. dotenv skips it, but Docker or a shell may not.
func (all variables) addMalformed(text string, line int) {
	text, _, _ = strings.Cut(text, "#")
	for _, name := range word.FindAllString(text, -1) {
		if _, isSet := all[name]; !isSet || strings.Contains(text, name+"=") {
			all[name] = variable{line: line, problem: "is not written as NAME=VALUE"}
		}
	}
}

// resolve removes the quotes and escapes of a value, and expands its references.
func (all variables) resolve(value string, line int) variable {
	v := variable{line: line}
	switch last := len(value) - 1; {
	case value == "" || value[0] != '\'' && value[0] != '"':
	case last == 0 || value[last] != value[0]:
		v.problem = "has a quote that does not enclose its value"
	case value[0] == '\'':
		v.value = value[1:last]
		return v
	default:
		value = strings.NewReplacer(`\n`, `\\n`, `\r`, `\\r`).Replace(value[1:last]) // these two stay as they are
	}
	size := 0
	v.value = reference.ReplaceAllStringFunc(escape.ReplaceAllString(value, "$1"), func(ref string) string {
		other, isSet := all[strings.Trim(ref, "${}")]
		var problem string
		switch size += len(other.value); {
		case ref == `\$`:
			return "$"
		case ref == "$(":
			problem = "needs the output of a command"
		case !isSet:
			problem = "refers to something that no earlier line sets"
		case other.problem != "":
			problem = fmt.Sprintf("refers to line %d, which cannot be resolved", other.line)
		case size > maxValue:
			problem = "is too long"
		default:
			return other.value
		}
		v.problem = cmp.Or(v.problem, problem)
		return ref
	})
	return v
}
