// Package settings keeps the settings that are stored in the cluster. They are a map of last-writer-wins
// registers, of which every node has a copy in a file. They are not rows: a node needs them before its store
// opens and on either side of a split, and they must not enter a backup, whose restored copy would use them.
package settings

import (
	"context"
	"encoding/base64"
	"fmt"
	"log/slog"
	"maps"
	"net/url"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"grapevine/node/apitypes"
	"grapevine/node/config"
	"grapevine/node/ops/finding"
	"grapevine/p2p"
	"grapevine/services/platform/secrets"
	"grapevine/services/social"
	"grapevine/store"
)

// maxValue is the maximum length of a value, in bytes. A post-quantum age key has 2,000.
const maxValue = 16 << 10

// Config configures a Store. All fields but Saved and Save are required.
type Config struct {
	// Node is the configuration with which the node has started.
	Node  config.Config
	Saved config.Stored
	// Save makes the settings durable.
	Save      func(config.Stored) error
	Secrets   *secrets.Keyring
	Transport p2p.Transport
	Members   p2p.Members
	Now       func() time.Time
	Log       *slog.Logger
}

// Effective is a node's configuration with the cluster's current settings. It is never modified.
type Effective struct {
	config.Config
	// The credentials are set only if the server that they belong to is the cluster's.
	SMTPPassword           string
	BackupKeyID, BackupKey string

	wrong []*config.SettingError
}

// Prepare checks whether a part can use some settings, and returns the function that puts them into effect.
type Prepare func(*Effective) (apply func(), _ error)

type watcher struct {
	part    config.Part
	prepare Prepare
}

// run prepares a part, unless its settings are known to be wrong.
func (w watcher) run(e *Effective) (apply func(), _ *config.SettingError) {
	if i := slices.IndexFunc(e.wrong, func(wrong *config.SettingError) bool { return wrong.Part == w.part }); i >= 0 {
		return nil, e.wrong[i]
	}
	apply, err := w.prepare(e)
	if err != nil {
		name := string(w.part)
		return nil, &config.SettingError{Name: name, Where: "--" + name, Reason: err.Error(), Part: w.part}
	}
	return apply, nil
}

// Store is a node's copy of the settings. It is safe for concurrent use.
type Store struct {
	cfg     Config
	cipher  secrets.Cipher
	current atomic.Pointer[Effective]
	changed chan struct{} // wakes Run

	mu       sync.Mutex
	stored   config.Stored          // its map is never modified
	failures []*config.SettingError // why parts of stored are not in effect
	watchers []watcher
}

// New returns a Store that answers other nodes.
func New(cfg Config) *Store {
	s := &Store{cfg: cfg, cipher: secrets.NewCipher(cfg.Secrets, "cluster settings"), stored: cfg.Saved, changed: make(chan struct{}, 1)}
	s.current.Store(&Effective{Config: cfg.Node, wrong: cfg.Node.StoredErrors()})
	s.note(s.Current().wrong...)
	cfg.Transport.Handle(protocol, s.answer)
	return s
}

// Bind discards the saved settings unless they are those of the node's cluster, and decrypts the credentials.
func (s *Store) Bind(cluster string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stored.Cluster != cluster {
		return s.replace(config.Stored{Cluster: cluster})
	}
	s.apply()
	return nil
}

// Current returns the configuration that is in effect.
func (s *Store) Current() *Effective { return s.current.Load() }

// Watch applies the settings of a part now and after each change, and has prepare check a change before it is stored.
// While they fail, the part stays as it is, and Problems says so. Watch fails only for the node's own settings.
func (s *Store) Watch(part config.Part, prepare Prepare) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	w, e := watcher{part, prepare}, s.Current()
	s.watchers = append(s.watchers, w)
	apply, wrong := w.run(e)
	switch {
	case wrong == nil:
		apply()
	case slices.Contains(e.wrong, wrong) || e.IsInherited(string(part)):
		s.note(wrong)
	default:
		return wrong
	}
	return nil
}

// note records why parts do not work. The caller holds mu.
func (s *Store) note(all ...*config.SettingError) {
	for _, wrong := range all {
		if !slices.Contains(s.failures, wrong) {
			s.failures = append(s.failures, wrong)
			s.cfg.Log.Error("a setting of the cluster is not in effect on this node", "error", wrong)
		}
	}
}

// replace saves and applies other settings. The caller holds mu.
func (s *Store) replace(next config.Stored) error {
	if s.cfg.Save != nil && !maps.Equal(next.Values, s.stored.Values) {
		if err := s.cfg.Save(next); err != nil {
			return fmt.Errorf("save the cluster's settings: %w", err)
		}
	}
	s.stored = next
	s.apply()
	select {
	case s.changed <- struct{}{}:
	default:
	}
	return nil
}

// apply puts the settings into effect, for each part that can use them on this node. The caller holds mu.
func (s *Store) apply() {
	e := s.resolve(s.cfg.Node, s.stored)
	s.current.Store(e)
	s.failures = nil
	s.note(e.wrong...)
	for _, w := range s.watchers {
		if apply, wrong := w.run(e); wrong == nil {
			apply()
		} else {
			s.note(wrong)
		}
	}
}

// credentials has the setting that each credential belongs to.
var credentials = map[string]string{config.SMTPPassword: "smtp", config.BackupKeys: "backup-to"}

// resolve combines a node's configuration with the settings.
func (s *Store) resolve(node config.Config, stored config.Stored) *Effective {
	cfg := node.Inherit(stored)
	e := &Effective{Config: cfg, wrong: cfg.StoredErrors()}
	wrong := func(name, reason string) {
		e.wrong = append(e.wrong,
			&config.SettingError{Name: name, Where: "the cluster's " + name, Reason: reason, Part: config.PartOf(name)})
	}
	// A credential is encrypted together with its server's URL, so no merge can send it to another.
	open := func(name string) string {
		server, value := credentials[name], stored.Values[name].Value
		if value == "" || !cfg.IsInherited(server) {
			return ""
		}
		sealed, _ := base64.StdEncoding.DecodeString(value) // then it does not open
		plain, unreadable := s.cipher.Open(sealed, stored.Values[server].Value)
		if unreadable != nil {
			wrong(name, "cannot be decrypted; set it again")
		}
		return string(plain)
	}
	e.SMTPPassword = open(config.SMTPPassword)
	keys := open(config.BackupKeys)
	if e.BackupKeyID, e.BackupKey, _ = strings.Cut(keys, ":"); keys != "" && (e.BackupKeyID == "" || e.BackupKey == "") {
		wrong(config.BackupKeys, "must be ID:SECRET")
	}
	if u, _ := url.Parse(cfg.SMTP); u != nil && cfg.IsInherited("smtp") && (u.User == nil) != (e.SMTPPassword == "") {
		wrong(config.SMTPPassword, "must be set together with a user in smtp; give --smtp smtp://USER@HOST:PORT and --smtp-password-file FILE, or neither user nor password")
	}
	if cfg.IsInherited("backup-to") && !strings.Contains(cfg.BackupTo, "://") && !path.IsAbs(cfg.BackupTo) {
		wrong("backup-to", "must be an absolute path, or s3://BUCKET/PREFIX")
	}
	return e
}

// Get returns the settings without their credentials.
func (s *Store) Get() apitypes.ClusterSettings {
	out := apitypes.ClusterSettings{Values: map[string]string{}}
	for name, v := range s.Stored().Values {
		if config.IsClusterSetting(name) && v.Value != "" {
			out.Values[name] = v.Value
		} else if v.Value != "" {
			out.Values[name] = config.Hidden
		}
	}
	return out
}

// Stored returns the settings as they are saved.
func (s *Store) Stored() config.Stored {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stored
}

// Change changes settings, and returns once the reachable nodes have saved them.
func (s *Store) Change(ctx context.Context, patch apitypes.ClusterSettingsPatch) (apitypes.ClusterSettings, error) {
	if s.Stored().Cluster == "" {
		return apitypes.ClusterSettings{}, store.ErrUnavailable
	}
	s.Sync(ctx) // so that the change is checked against the latest values, and follows them whatever the clocks say
	if err := s.change(patch.Values); err != nil {
		return apitypes.ClusterSettings{}, err
	}
	notReached := s.Sync(ctx)
	out := s.Get()
	out.NotReached = notReached
	return out, nil
}

func (s *Store) change(values map[string]string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	next, now := config.Stored{Cluster: s.stored.Cluster, Values: map[string]config.StoredValue{}}, s.cfg.Now().UnixMicro()
	for name, v := range s.stored.Values {
		next.Values[name], now = v, max(now, v.Time+1)
	}
	set := func(name, value string) { next.Values[name] = config.StoredValue{Value: value, Time: now} }
	for name, value := range values {
		switch {
		case !config.IsClusterSetting(name) && credentials[name] == "":
			return social.InvalidField("values", "the cluster cannot store %.40q, only %s", name, strings.Join(append(config.LiveSettings(), config.StartSettings()...), ", "))
		case len(value) > maxValue:
			return social.InvalidField("values."+name, "must have at most %d bytes", maxValue)
		}
		if err := config.VerifyNewValue(name, value); err != nil {
			return social.InvalidField("values."+name, "%v", err)
		}
		set(name, value)
	}
	for name, server := range credentials {
		at, sealed := next.Values[server], next.Values[name]
		switch {
		case at.Time != now && sealed.Time != now:
			continue
		case values[name] != "" && at.Value == "":
			return social.InvalidField("values."+name, "needs %s; set that too", server)
		case values[name] != "":
			sealed.Value = base64.StdEncoding.EncodeToString(s.cipher.Seal([]byte(values[name]), at.Value))
		case at.Value != s.stored.Values[server].Value:
			sealed.Value = ""
		}
		set(server, at.Value) // both get one time, so that they win or lose together
		set(name, sealed.Value)
	}
	if wrong := s.check(next, slices.Collect(maps.Keys(values))); wrong != nil {
		return social.InvalidField("values."+wrong.Name, "%s", wrong.Reason)
	}
	return s.replace(next)
}

// check tries some changed settings as a new node would. It ignores other parts, so each can be repaired alone.
func (s *Store) check(next config.Stored, changed []string) *config.SettingError {
	e := s.resolve(config.Default("any"), next)
	all := slices.Clone(e.wrong)
	for _, w := range s.watchers {
		if _, wrong := w.run(e); wrong != nil {
			all = append(all, wrong)
		}
	}
	for _, wrong := range all {
		isAffected := func(name string) bool {
			return config.PartOf(name) == wrong.Part || name == "public-url" && wrong.Part == config.HTTPS
		}
		if slices.ContainsFunc(changed, isAffected) {
			return wrong
		}
	}
	return nil
}

// Problems reports settings that are not in effect on this node. It names no values, because a monitor sees them.
func (s *Store) Problems() []apitypes.HealthProblem {
	s.mu.Lock()
	failures, isUnused := s.failures, len(s.stored.Values)+len(s.cfg.Saved.Values) == 0
	s.mu.Unlock()
	if isUnused {
		return nil
	}
	if len(failures) > 0 {
		var names []string
		for _, wrong := range failures {
			names = append(names, wrong.Name)
		}
		return []apitypes.HealthProblem{finding.SettingsUnusable.Found(
			"the cluster's latest settings are not in effect, because of a conflict or an error in %s",
			strings.Join(slices.Compact(slices.Sorted(slices.Values(names))), ", ")).OfNode()}
	}
	var names []string
	now := s.Current().Settings()
	for i, was := range s.cfg.Node.Settings() {
		if was.Value != now[i].Value && slices.Contains(config.StartSettings(), was.Name) {
			names = append(names, was.Name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []apitypes.HealthProblem{finding.SettingsNeedRestart.Found(
		"settings of the cluster have changed since it started: %s", strings.Join(names, ", ")).OfNode()}
}
