package config

import (
	"errors"
	"fmt"
	"os"
	"reflect"

	"grapevine/services/platform/text"
)

// Flags returns the flags for all settings: a pointer to a struct with kong tags, to be embedded in
// a command. Their values are kept as text, so that Load can report all errors together. Kong reads
// none of them from the environment.
func Flags() any { return flagsOf(table(), true) }

func flagsOf(settings []field, namesVariables bool) any {
	var fields []reflect.StructField
	for _, f := range settings {
		kind, help := reflect.TypeFor[*string](), f.help
		switch f.kind.Kind() {
		case reflect.Slice:
			kind = reflect.TypeFor[[]string]()
		case reflect.Bool:
			kind = reflect.TypeFor[*bool]()
		}
		if f.initial != "" {
			help += " (" + f.initial + ")"
		}
		if namesVariables {
			help += " ($" + f.env() + ")"
		}
		fields = append(fields, reflect.StructField{
			Name: "F" + fmt.Sprint(f.index), Type: kind,
			Tag: reflect.StructTag(fmt.Sprintf(`name:%q env:"-" placeholder:%q help:%q`, f.name, f.placeholder, help)),
		})
	}
	return reflect.New(reflect.StructOf(fields)).Interface()
}

// given returns the values of a setting in Flags, and whether it was given.
func (f field) given(flags reflect.Value) ([]string, bool) {
	if !flags.IsValid() {
		return nil, false
	}
	at := flags.FieldByName("F" + fmt.Sprint(f.index))
	if !at.IsValid() || at.IsNil() {
		return nil, false
	}
	if list, ok := at.Interface().([]string); ok {
		return list, true
	}
	return []string{fmt.Sprint(at.Elem().Interface())}, true
}

// Load builds a Config from flags, the environment and a file. The argument flags is the result of
// Flags after kong has parsed the command line, or nil; env works like os.LookupEnv; file may be
// "". The order of precedence is flags, environment, file, the cluster's settings in the data directory, defaults.
//
// The error joins all errors with errors.Join, including those that Verify finds. Each names the
// setting, where it was given, and what is expected.
func Load(flags any, env func(string) (string, bool), file string) (Config, error) {
	c := Config{origins: map[string]origin{}}
	inFile, all := readFile(file)
	var given reflect.Value
	if flags != nil {
		given = reflect.ValueOf(flags).Elem()
	}
	for _, f := range table() {
		values, place := f.find(given, env, inFile)
		if values == nil {
			continue
		}
		c.origins[f.name] = origin{place}
		if err := f.set(&c, values); err != nil {
			all = append(all, fmt.Errorf("%s: %w", c.where(f.name), err))
			if f.initial != "" {
				_ = f.set(&c, f.defaultValues()) // so that one error is not reported twice
			}
		}
	}
	if c.Data == "" && c.JoinToken != "" {
		c.Data = "grapevine-data"
	}
	stored, unread := c.ReadStored()
	c = c.Inherit(stored)
	c.hasStored = c.hasStored || unread != nil // a starting node reports that
	return c, errors.Join(append(all, c.Verify())...)
}

// find returns the values of a setting from the source with the highest precedence, and
// the place where they were given, "" for a default.
func (f field) find(flags reflect.Value, env func(string) (string, bool), file map[string]entry) (values []string, place string) {
	if values, ok := f.given(flags); ok {
		return values, fromFlag
	}
	if text, ok := env(f.env()); ok && text != "" {
		return []string{text}, f.env()
	}
	if e, ok := file[f.name]; ok {
		return e.values, e.place
	}
	return f.defaultValues(), ""
}

// defaultValues returns the default, or nil if there is none.
func (f field) defaultValues() []string {
	if f.initial == "" {
		return nil
	}
	return []string{f.initial}
}

// readFile reads the --config file. It returns one error per invalid setting, or a single error if
// the file cannot be read at all.
func readFile(path string) (map[string]entry, []error) {
	if path == "" {
		return nil, nil
	}
	saved, err := os.ReadFile(path)
	if err != nil {
		return nil, []error{fmt.Errorf("--config: %w; give it a readable file, such as one from `grapevine config example`", err)}
	}
	return parseFile(path, text.BytesToUTF8(saved))
}
