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
	"strconv"
	"syscall"

	"grapevine/node/config"
)

const (
	recordFile = "node.json"
	// lockFile is locked for as long as the node runs, however it ends.
	lockFile = "node.lock"
)

// Record is what a node writes into its data directory for the commands that are given that
// directory. It contains no secret.
type Record struct {
	URL        string           `json:"url"`                   // of the API, from the node's machine
	Admin      string           `json:"admin,omitempty"`       // the same for --admin
	SecretFile string           `json:"secret_file,omitempty"` // the absolute path of --secret-file
	Settings   []config.Setting `json:"settings"`
	// Running is false if the record is that of an earlier run.
	Running bool `json:"-"`
}

// ReadRecord returns the record of the node whose data is in dir. The error is fs.ErrNotExist if
// no node has run there, or only an earlier release.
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

// keepRecord writes the record and marks it as that of a running node. The node also runs without
// one, as it must on a full disk.
func (m *Machine) keepRecord() {
	joined := m.store.Ring() != nil
	err := m.saveRecord()
	if err == nil {
		err = m.lockRecord()
	}
	if err != nil {
		_ = os.Remove(filepath.Join(m.cfg.Data, recordFile)) // it would say that the node has stopped
		m.log.Warn("could not record the node's address and settings; commands need --node and --secret-file until it is restarted", "error", err)
		return
	}
	if joined {
		return
	}
	m.parts.add("the record", m.onceServing(func(context.Context) {
		if err := m.saveRecord(); err != nil {
			m.log.Warn("could not record the cluster's settings", "error", err)
		}
	}))
}

func (m *Machine) lockRecord() error {
	lock, err := os.OpenFile(filepath.Join(m.cfg.Data, lockFile), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	m.parts.add("the lock of the record", lock.Close)
	// The engine's lock keeps other nodes out, so this waits at most for a moment of ReadRecord.
	return syscall.Flock(int(lock.Fd()), syscall.LOCK_EX)
}

func (m *Machine) saveRecord() (err error) {
	r := Record{URL: m.localURL(m.listener, m.ready.HTTP), Settings: m.settings()}
	if m.admin != nil {
		r.Admin = m.localURL(m.admin, m.ready.Admin)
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
	path := filepath.Join(m.cfg.Data, recordFile)
	f, err := os.OpenFile(path+".new", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}

// settings returns the node's settings, with the cluster's values where these overrule them.
func (m *Machine) settings() []config.Setting {
	all, ring := m.cfg.Settings(), m.store.Ring()
	if ring == nil {
		return all
	}
	fixed := map[string]string{"copies": strconv.Itoa(ring.Cluster().Copies), "partition-bits": strconv.Itoa(int(ring.Cluster().PartitionBits))}
	for i, s := range all {
		if value := cmp.Or(fixed[s.Name], s.Value); value != s.Value {
			all[i].Value, all[i].Source = value, "cluster"
		}
	}
	return all
}

// localURL returns the URL of a listener for programs on this machine, from which the advertised
// address may not be reachable. With TLS it is that address, which the certificate has to name.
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
