package backups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"grapevine/node/apitypes"
	"grapevine/services/social"
	"grapevine/store/archive"
)

// listPatience is how long a node reads backups and blocks for one request.
const listPatience = 5 * time.Second

// List returns the backups in this node's storage, including those of other clusters.
func (w *Worker) List(ctx context.Context) (apitypes.BackupList, error) {
	cfg := w.config()
	if cfg.Storage == nil {
		return apitypes.BackupList{}, social.Errorf(social.Conflict, "this node makes no scheduled backups; set --backup-to, or ask a node that has it")
	}
	checking, cancel := context.WithTimeout(ctx, listPatience)
	defer cancel()
	items, err := list(ctx, checking, cfg.Storage, cfg.identities())
	if err != nil {
		err = social.Errorf(social.Conflict, "the backups cannot be listed: %v", err)
	}
	return apitypes.BackupList{Location: cfg.Location, Items: items}, err
}

// List returns the backups in a storage, the oldest first. It audits those that are in a catalog, and reads the others.
func List(ctx context.Context, s archive.Storage, keys archive.Identities) ([]apitypes.StoredBackup, error) {
	return list(ctx, ctx, s, keys)
}

// list returns the backups as unverified that it cannot check before checking ends.
func list(ctx, checking context.Context, s archive.Storage, keys archive.Identities) ([]apitypes.StoredBackup, error) {
	files, err := s.List(ctx, "")
	if err != nil {
		return nil, err
	}
	all, listed := []apitypes.StoredBackup{}, map[string]bool{}
	for _, f := range files {
		switch cluster, _, scheduled := parseAny(f.Name); {
		case scheduled && !listed[cluster]:
			some, err := target{s, cluster}.describe(ctx, checking, keys)
			if err != nil {
				return nil, err
			}
			all, listed[cluster] = append(all, some...), true
		case !scheduled && strings.Contains(f.Name, suffix):
			b := apitypes.StoredBackup{Name: f.Name, Taken: f.Modified.UTC().Truncate(time.Second), Bytes: f.Size}
			read(checking, s, keys, &b)
			all = append(all, b)
		}
	}
	slices.SortStableFunc(all, func(a, b apitypes.StoredBackup) int { return a.Taken.Compare(b.Taken) })
	return all, nil
}

// describe returns the scheduled backups of one cluster.
func (t target) describe(ctx, checking context.Context, keys archive.Identities) (all []apitypes.StoredBackup, _ error) {
	l, err := t.list(ctx)
	if err != nil {
		return nil, err
	}
	a, unchecked := newAudit(checking, t, l)
	if unchecked == nil {
		unchecked = a.run(checking, len(l.entries))
	}
	for _, e := range l.entries {
		m, err := t.readManifest(ctx, e)
		if !e.stored || errors.Is(err, fs.ErrNotExist) {
			continue
		}
		b := apitypes.StoredBackup{Name: e.file.Name, Taken: e.taken, Cluster: t.cluster, Bytes: e.file.Size, State: apitypes.BackupVerified}
		switch {
		case err != nil:
			return nil, err
		case e.has(claim) && !e.counts():
			b.State, b.Detail = apitypes.BackupUnfinished, "it has not been read back"
		case !e.counts():
			read(checking, t, keys, &b)
		case m != nil:
			m.addTo(&b)
		default:
			_ = readSummary(checking, t, keys, &b, false) // the audit gives its state
		}
		if damage := a.damage[e.backup]; damage != "" {
			b.State, b.Detail = apitypes.BackupDamaged, damage
		} else if unchecked != nil && e.counts() {
			b.Detail = whyUnchecked(unchecked)
		}
		all = append(all, b)
	}
	return all, nil
}

func (m manifest) addTo(b *apitypes.StoredBackup) {
	b.Rows, b.Blocks, b.Secret, b.Encrypted, b.BySecret = &m.Rows, m.Blocks, m.Secret, m.Encrypted, m.BySecret
	if !m.Files {
		b.Detail = "it has no file contents"
	} else if m.Lacking > 0 {
		b.Detail = fmt.Sprintf("it lacks blocks of files that the cluster had lost: %d", m.Lacking)
	}
}

// read verifies a backup, and fills in its description.
func read(ctx context.Context, s archive.Storage, keys archive.Identities, b *apitypes.StoredBackup) {
	switch err := readSummary(ctx, s, keys, b, true); {
	case err == nil:
		b.State = apitypes.BackupVerified
	case errors.Is(err, archive.ErrDamaged), errors.Is(err, archive.ErrNoArchive):
		b.State, b.Detail = apitypes.BackupDamaged, strings.TrimPrefix(err.Error(), "archive: ")
	default:
		b.State, b.Detail = apitypes.BackupUnverified, whyUnchecked(err)
	}
}

func readSummary(ctx context.Context, s archive.Storage, keys archive.Identities, b *apitypes.StoredBackup, withBlocks bool) error {
	f, err := archive.Open(ctx, s, b.Name, archive.Identities{})
	if needs, ok := errors.AsType[*archive.SecretError](err); ok {
		b.Secret, b.BySecret = needs.Secret, true
	}
	if b.Encrypted = errors.Is(err, archive.ErrEncrypted); b.Encrypted {
		f, err = archive.Open(ctx, s, b.Name, keys)
	}
	if err != nil {
		return err
	}
	defer f.Close()
	in, err := archive.NewReader(f)
	if err != nil {
		return err
	}
	defer in.Close()
	h := in.Header()
	b.Taken, b.Cluster, b.Secret = h.Taken.Truncate(time.Second), h.Cluster, cmp.Or(b.Secret, h.Secret)
	if !withBlocks {
		in.SkipContent()
	}
	sum, err := in.Finish()
	if err == nil {
		manifest{
			Rows: sum.Rows, Blocks: sum.Blocks, Lacking: sum.Lacking, Files: h.Files,
			Secret: b.Secret, Encrypted: b.Encrypted, BySecret: b.BySecret,
		}.addTo(b)
	}
	if err == nil && !sum.Whole() {
		partial := fmt.Sprintf("it has only one node's data, %d of %d partitions", sum.Partitions, h.Partitions())
		b.Detail = strings.TrimSuffix(partial+"; "+b.Detail, "; ")
	}
	return err
}

func whyUnchecked(err error) string {
	switch {
	case errors.As(err, new(*archive.SecretError)):
		return "it is encrypted; to read it, give backup list the location, and its secret with --secret-file"
	case errors.Is(err, archive.ErrEncrypted), errors.Is(err, archive.ErrIdentity):
		return "it is encrypted; to read it, give backup list the location and --identity"
	case errors.Is(err, context.DeadlineExceeded):
		return "the node had no time to look for damage; to wait for that, give backup list the location"
	}
	return "it could not be checked: " + err.Error()
}
