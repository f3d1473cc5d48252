package config

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
)

// FromCluster is the source of a value that the cluster has given.
const FromCluster = "cluster"

// The names under which the cluster stores credentials, encrypted. They are not settings of a node.
const (
	SMTPPassword = "smtp-password"
	BackupKeys   = "backup-keys" // ID:SECRET
)

// LiveSettings returns the settings that the cluster can store, and that take effect at once.
func LiveSettings() []string {
	return []string{
		"smtp", "mail-from", "link-previews", "min-copies",
		"backup-to", "backup-every", "backup-keep", "backup-without-files", "backup-recipients", "backup-unencrypted",
	}
}

// StartSettings returns the settings that the cluster can store, and that take effect when a node starts.
func StartSettings() []string {
	return []string{"public-url", "acme", "acme-email", "acme-directory", "signups-per-minute", "posts-per-minute"}
}

// IsClusterSetting reports whether the cluster can store a setting.
func IsClusterSetting(name string) bool {
	return slices.Contains(LiveSettings(), name) || slices.Contains(StartSettings(), name)
}

// Stored is a node's copy of its cluster's settings. node/settings replicates it.
type Stored struct {
	Cluster string                 `json:"cluster"`
	Values  map[string]StoredValue `json:"values"`
}

// StoredValue is a last-writer-wins register.
type StoredValue struct {
	Value string `json:"value"` // "" means not set
	Time  int64  `json:"time"`  // in Unix microseconds
}

// StoredPath is the file with the node's Stored.
func (c Config) StoredPath() string { return filepath.Join(c.Data, "cluster-settings.json") }

// ReadStored returns the zero value if the node has no such file.
func (c Config) ReadStored() (s Stored, _ error) {
	content, err := os.ReadFile(c.StoredPath())
	if c.Data == "" || errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}
	if err == nil && json.Unmarshal(content, &s) != nil {
		return Stored{}, fmt.Errorf("%s is damaged; replace it with another node's. Or remove it: the node then "+
			"fetches it, but lacks HTTPS and limits from it until its next restart", c.StoredPath())
	}
	return s, err
}

// Inherit returns c with the cluster's values for the settings that the node was not given. It replaces those that c has inherited before.
func (c Config) Inherit(s Stored) Config {
	origins := map[string]origin{}
	maps.Copy(origins, c.origins)
	c.origins, c.hasStored, c.unreadable, c.removed = origins, len(s.Values) > 0, nil, nil
	for _, f := range table() {
		at := reflect.ValueOf(&c).Elem().Field(f.index)
		if c.IsInherited(f.name) {
			at.SetZero()
			delete(origins, f.name)
			if f.initial != "" {
				_ = f.set(&c, f.defaultValues()) // a default is valid
			}
		}
		isOwn := origins[f.name] != origin{} || !at.IsZero() && f.text(c) != f.initial
		switch stored, isKnown := s.Values[f.name]; {
		case !isKnown || isOwn || !IsClusterSetting(f.name):
		case stored.Value == "":
			c.removed = append(c.removed, f.name)
		default:
			origins[f.name] = origin{FromCluster}
			if err := f.set(&c, []string{stored.Value}); err != nil {
				c.unreadable = append(c.unreadable, &SettingError{f.name, c.where(f.name), err.Error(), PartOf(f.name)})
			}
		}
	}
	return c
}

// IsInherited reports whether a setting has its value from the cluster.
func (c Config) IsInherited(name string) bool { return c.origins[name].place == FromCluster }

// isPointless reports whether a flag can have no effect, given that the node lacks the setting that it depends on.
func (c Config) isPointless(name string) bool {
	return c.origins[name].place == fromFlag && !c.hasStored && c.JoinToken == "" && len(c.Join) == 0
}

// ClusterFlags is like Flags, for the settings that the cluster can store.
func ClusterFlags() any {
	return flagsOf(slices.DeleteFunc(table(), func(f field) bool { return !IsClusterSetting(f.name) }), false)
}

// ValuesOf returns the values that were given in ClusterFlags, by name.
func ValuesOf(flags any) map[string]string {
	all := map[string]string{}
	for _, f := range table() {
		if values, ok := f.given(reflect.ValueOf(flags).Elem()); ok {
			all[f.name] = strings.Join(values, ",")
		}
	}
	return all
}
