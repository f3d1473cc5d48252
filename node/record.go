//go:build !wasip1

package node

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"

	"grapevine/node/atomicfile"
	"grapevine/node/config"
	"grapevine/node/settings"
)

const (
	recordFile = "node.json"
	// lockFile is locked while the node runs. The lock is released however the process ends.
	lockFile = "node.lock"
)

// Record is the information that a node writes to its data directory, for commands that are given
// that directory. It contains no secret.
type Record struct {
	URL        string           `json:"url"`                   // of the API, as reached from the node's machine
	Admin      string           `json:"admin,omitempty"`       // the same for --admin
	ServerName string           `json:"server_name,omitempty"` // to verify the certificate for, if it does not name those URLs
	SecretFile string           `json:"secret_file,omitempty"` // the absolute path of --secret-file
	Settings   []config.Setting `json:"settings"`
	// Running is false if the record is from an earlier run.
	Running bool `json:"-"`
}

// ReadRecord returns the record of the node whose data is in dir. The error is fs.ErrNotExist if no
// node has run there, or only one of an earlier release.
func ReadRecord(dir string) (Record, error) {
	lock, err := os.Open(filepath.Join(dir, lockFile))
	if err != nil {
		return Record{}, err
	}
	err = syscall.Flock(int(lock.Fd()), syscall.LOCK_SH|syscall.LOCK_NB)
	_ = lock.Close() // it was not written
	r := Record{Running: errors.Is(err, syscall.EWOULDBLOCK)}
	if err != nil && !r.Running {
		return Record{}, fmt.Errorf("checking %s: %w", lock.Name(), err)
	}
	path := filepath.Join(dir, recordFile)
	text, err := os.ReadFile(path)
	if err != nil {
		return Record{}, err
	}
	if err := json.Unmarshal(text, &r); err != nil {
		return Record{}, fmt.Errorf("reading %s: %w", path, err)
	}
	return r, nil
}

// keepRecord writes the record and locks it to show that the node is running. Failure is not fatal,
// since the node must also start on a full disk.
func (m *Machine) keepRecord() {
	err := m.saveRecord()
	if err == nil {
		err = m.lockRecord()
	}
	if err != nil {
		_ = os.Remove(filepath.Join(m.cfg.Data, recordFile)) // an unlocked record would mean that the node has stopped
		m.log.Warn("could not record the node's address and settings; commands need --node and --secret-file until it is restarted", "error", err)
		return
	}
	m.parts.add("the record", m.onceServing(func(context.Context) {
		save := func() {
			if err := m.saveRecord(); err != nil {
				m.log.Warn("could not record the cluster's settings", "error", err)
			}
		}
		_ = m.settings.Watch("", func(*settings.Effective) (func(), error) { return save, nil })
	}))
}

func (m *Machine) lockRecord() error {
	lock, err := os.OpenFile(filepath.Join(m.cfg.Data, lockFile), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	m.base.add("the lock of the record", lock.Close)
	// The engine's lock keeps other nodes out, so this can only wait briefly for a ReadRecord call.
	return syscall.Flock(int(lock.Fd()), syscall.LOCK_EX)
}

func (m *Machine) saveRecord() (err error) {
	r := Record{URL: m.localURL(m.listener, m.ready.HTTP), Settings: m.settingsInEffect()}
	if m.admin != nil {
		r.Admin = m.localURL(m.admin, m.ready.Admin)
	}
	if m.pair != nil {
		r.ServerName = cmp.Or(m.pair.nameFor(m.ready.HTTP), m.pair.nameFor(cmp.Or(m.ready.Admin, m.ready.HTTP)))
	}
	if m.cfg.SecretFile != "" {
		if r.SecretFile, err = filepath.Abs(m.cfg.SecretFile); err != nil {
			return err
		}
	}
	text, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(m.cfg.Data, recordFile), text)
}

// settingsInEffect returns the node's settings, with the cluster's values where these take precedence.
func (m *Machine) settingsInEffect() []config.Setting {
	all, ring := m.cfg.Settings(), m.store.Ring()
	for i, s := range m.settings.Current().Settings() {
		if slices.Contains(config.LiveSettings(), s.Name) {
			all[i] = s
		}
	}
	if ring == nil {
		return all
	}
	fixed := map[string]string{"copies": strconv.Itoa(ring.Cluster().Copies), "partition-bits": strconv.Itoa(int(ring.Cluster().PartitionBits))}
	for i, s := range all {
		if value := cmp.Or(fixed[s.Name], s.Value); value != s.Value {
			all[i].Value, all[i].Source = value, config.FromCluster
		}
	}
	return all
}

// localURL returns a listener's URL for programs on this machine, which may be unable to reach the
// advertised address. With TLS it uses the advertised address, which the certificate may name.
func (m *Machine) localURL(l net.Listener, advertised string) string {
	if m.cfg.TLSCert != "" {
		return m.scheme + advertised
	}
	at := *l.Addr().(*net.TCPAddr)
	if at.IP.IsUnspecified() {
		at.IP = net.IPv4(127, 0, 0, 1)
	}
	return m.scheme + at.String()
}
