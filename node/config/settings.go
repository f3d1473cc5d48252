package config

import (
	"cmp"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Setting describes one setting of a node.
type Setting struct {
	Name   string `json:"name"`   // the flag's name without dashes, also used in the file
	Value  string `json:"value"`  // the effective value; lists are joined by commas
	Source string `json:"source"` // default, flag, GRAPEVINE_NAME, FILE:LINE, or cluster
	Help   string `json:"help"`
}

// Settings returns all settings in the order of Config's fields, each with the source of its value.
// A token is masked, and so is a password that was put into a URL by mistake.
func (c Config) Settings() []Setting {
	var out []Setting
	for _, f := range table() {
		value := masked(f.text(c))
		if f.placeholder == "TOKEN" && value != "" {
			value = Hidden
		}
		out = append(out, Setting{f.name, value, c.origins[f.name].String(), f.help})
	}
	return out
}

// Hidden is shown in place of a token or a password.
const Hidden = "********"

// urlPassword matches a URL from the end of its scheme to the end of its password.
var urlPassword = regexp.MustCompile(`(://[^:/]*:).*@`)

// masked hides the password of a URL.
func masked(value string) string { return urlPassword.ReplaceAllString(value, "${1}********@") }

// common lists the settings that either all nodes of a cluster should have or none, since
// a client may reach any node.
func common() []string {
	return []string{
		"admin", "s3", "acme", "tls-cert", "trusted-proxies", "signups-per-minute", "webhook-allow-private",
		"link-previews", "smtp", "backup-to", "backup-recipients", "backup-unencrypted", "drain-seconds",
		"otlp-endpoint", "unsafe-faults",
	}
}

// Common returns the names of the settings that are set here and that either all nodes of
// a cluster should have or none. It is not nil.
func (c Config) Common() []string {
	out := []string{}
	for _, f := range table() {
		isSet := !reflect.ValueOf(c).Field(f.index).IsZero() && f.text(c) != auto
		if isSet && slices.Contains(common(), f.name) {
			out = append(out, f.name)
		}
	}
	if c.MinCopies == 1 { // its default is not zero
		out = append(out, "min-copies")
	}
	return out
}

// Annotated returns the text of a --config file with all settings at their defaults, commented out,
// each with its help.
func Annotated() string {
	var b strings.Builder
	b.WriteString("# Settings of a Grapevine node, for `grapevine node --config FILE`. The names are those of\n" +
		"# the flags. Flags override the environment (GRAPEVINE_NAME), which overrides this file.\n")
	for _, f := range table() {
		b.WriteString("\n")
		for _, line := range wrap(f.help, 92) {
			fmt.Fprintf(&b, "# %s\n", line)
		}
		value := f.initial
		if value == "" {
			value = f.placeholder
		}
		fmt.Fprintf(&b, "#%s: %s\n", f.name, f.literal(value))
	}
	return b.String()
}

// origin is where a value came from; the zero origin is the default.
type origin struct{ place string }

func (o origin) String() string {
	if o.place == "" {
		return "default"
	}
	return o.place
}

// where returns the name of a setting in the form in which it was given.
func (c Config) where(name string) string {
	switch o := c.origins[name]; {
	case o.place == "" || o.place == fromFlag:
		return "--" + name
	case o.place == FromCluster:
		return "the cluster's " + name
	case strings.HasPrefix(o.place, envPrefix):
		return o.place
	default:
		return o.place + ": " + name
	}
}

// Given returns the name of a setting in the form in which it was given: --copies,
// GRAPEVINE_COPIES, or FILE:LINE: copies. It returns "" for a setting that was not given
// and has its default. In a Config that was not loaded, values that differ from the
// default count as given.
func (c Config) Given(name string) string {
	i := slices.IndexFunc(table(), func(f field) bool { return f.name == name })
	if i < 0 {
		return ""
	}
	if f := table()[i]; c.origins[name].place == "" && f.text(c) == f.initial {
		return ""
	}
	return c.where(name)
}

const (
	fromFlag  = "flag"
	envPrefix = "GRAPEVINE_"
)

// field is a field of Config that is a setting.
type field struct {
	name, help, initial, placeholder string
	index                            int
	kind                             reflect.Type
	choices                          []string // the allowed values of an enum
}

// table lists the settings.
func table() []field {
	var out []field
	t := reflect.TypeFor[Config]()
	for i := range t.NumField() {
		f := t.Field(i)
		if name := f.Tag.Get("name"); name != "" {
			out = append(out, field{
				name: name, help: f.Tag.Get("help"), initial: f.Tag.Get("default"),
				placeholder: f.Tag.Get("placeholder"), index: i, kind: f.Type, choices: strings.Split(f.Tag.Get("enum"), ","),
			})
		}
	}
	return out
}

// env is the name of the setting in the environment.
func (f field) env() string {
	return envPrefix + strings.ToUpper(strings.ReplaceAll(f.name, "-", "_"))
}

// text returns the setting's value in c.
func (f field) text(c Config) string {
	switch v := reflect.ValueOf(c).Field(f.index).Interface().(type) {
	case []string:
		return strings.Join(v, ",")
	case time.Duration:
		return brief(v)
	case int:
		if v == AutoSignUps && f.initial == auto {
			return auto
		}
		return fmt.Sprint(v)
	case uint32:
		if v == AutoWeight {
			return auto
		}
		return fmt.Sprint(v)
	default:
		return fmt.Sprint(v)
	}
}

// brief formats 24 hours as 24h and not as 24h0m0s.
func brief(d time.Duration) string {
	text := d.String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}

// literal formats a value for the file.
func (f field) literal(value string) string {
	switch f.kind.Kind() {
	case reflect.Slice:
		return "[" + strconv.Quote(strings.TrimSuffix(value, ",…")) + "]"
	case reflect.String:
		return strconv.Quote(value)
	case reflect.Bool:
		return "false"
	}
	return value
}

// set parses values into c. Only a list may have more than one. The error says what is expected.
func (f field) set(c *Config, values []string) error {
	at := reflect.ValueOf(c).Elem().Field(f.index)
	if f.kind.Kind() == reflect.Slice {
		var list []string
		for _, value := range values {
			list = append(list, strings.Split(value, ",")...)
		}
		for i, value := range list {
			list[i] = strings.TrimSpace(value)
			if err := checkQuotes(list[i]); err != nil {
				return err
			}
		}
		at.Set(reflect.ValueOf(list))
		return nil
	}
	if len(values) != 1 {
		return fmt.Errorf("must be one value, not %d", len(values))
	}
	err := checkQuotes(values[0])
	if err == nil && (f.placeholder == "DIR" || f.placeholder == "FILE") {
		err = checkHome(values[0])
	}
	if f.kind.Kind() == reflect.String {
		at.SetString(values[0])
	}
	word := strings.ToLower(strings.TrimSpace(values[0]))
	word = cmp.Or(synonyms[word], word)
	if word != "" && slices.Contains(f.choices, word) {
		at.SetString(word)
	}
	if err != nil {
		return err
	}
	switch value := values[0]; f.kind.Kind() {
	case reflect.Bool:
		var b bool
		if b, err = strconv.ParseBool(word); err != nil {
			return fmt.Errorf("%q must be true or false", value)
		}
		at.SetBool(b)
	case reflect.Int64:
		var d time.Duration
		if d, err = time.ParseDuration(word); err != nil {
			return fmt.Errorf("%q must be a duration such as 24h or 30m", value)
		}
		at.SetInt(int64(d))
	case reflect.Int:
		var n int64
		if word == auto && f.initial == auto {
			n = AutoSignUps
		} else if n, err = strconv.ParseInt(word, 10, f.kind.Bits()); err != nil {
			return fmt.Errorf("%q must be a whole number", value)
		}
		at.SetInt(n)
	case reflect.Uint32:
		var n uint64
		if n, err = parseWeight(word); err != nil {
			return fmt.Errorf("%q must be a whole number from 0 to %d, or auto", value, MaxWeight)
		}
		at.SetUint(n)
	}
	return nil
}

// synonyms are alternative spellings of values, as used by YAML 1.1 and other programs.
var synonyms = map[string]string{"warning": "warn", "yes": "true", "on": "true", "no": "false", "off": "false"}

// checkQuotes rejects a value with literal quotes around it. Docker keeps the quotes in an
// environment file, so a path would begin with one.
func checkQuotes(value string) error {
	if len(value) > 1 && (value[0] == '"' || value[0] == '\'') && value[0] == value[len(value)-1] {
		return fmt.Errorf("%s contains literal quotes; remove them", value)
	}
	return nil
}

// checkHome rejects a leading ~, which only shells expand, and not in every position.
func checkHome(path string) error {
	if strings.HasPrefix(path, "~") {
		return fmt.Errorf("%s starts with a ~ that was not expanded; use the full path, or ./%[1]s if that is really its name", path)
	}
	return nil
}

// wrap breaks a text at spaces into lines of at most width bytes. Longer words are not broken.
func wrap(text string, width int) []string {
	var lines []string
	line := ""
	for word := range strings.FieldsSeq(text) {
		if line != "" && len(line)+1+len(word) > width {
			lines, line = append(lines, line), ""
		}
		line = strings.TrimPrefix(line+" "+word, " ")
	}
	return append(lines, line)
}
