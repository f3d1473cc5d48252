package client

import (
	"context"
	"io"
	"slices"

	"grapevine/node/apitypes"
	"grapevine/services/transfer/restore/plan"
	"grapevine/store"
	"grapevine/store/archive"
)

// The types of lists of backups and lost files. Their comments are in node/apitypes.

type (
	BackupList   = apitypes.BackupList
	StoredBackup = apitypes.StoredBackup
	LostFiles    = apitypes.LostFiles
	LostFile     = apitypes.LostFile
)

// Backups lists the backups in the node's --backup-to. It needs the operator token.
func (c *Client) Backups(ctx context.Context) (out BackupList, err error) {
	return out, c.call(ctx, "GET", "/v1/cluster/backups", nil, &out)
}

// LostFiles lists the files with blocks that no node has. It needs the operator token.
func (c *Client) LostFiles(ctx context.Context) (out LostFiles, err error) {
	return out, c.call(ctx, "GET", "/v1/cluster/lost-files", nil, &out)
}

// RestoreFiles brings the blocks of LostFiles back from an archive, and changes nothing else. It returns their
// number, and the files that are still lost.
func (c *Client) RestoreFiles(ctx context.Context, file io.ReadSeeker) (healed int, lost LostFiles, err error) {
	if file, err = c.decrypted(ctx, file); err != nil {
		return 0, lost, err
	}
	for tried := map[string]bool{}; ; {
		lost, err = c.LostFiles(ctx)
		wanted := map[string]bool{}
		for _, f := range lost.Items {
			for _, block := range f.Blocks {
				if !tried[block] {
					wanted[block], tried[block] = true, true
				}
			}
		}
		asked := len(wanted)
		if err != nil || asked == 0 {
			return healed, lost, err
		}
		if _, err := c.restoreContents(ctx, file, wanted); err != nil {
			return healed, lost, err
		}
		healed += asked - len(wanted)
	}
}

// SecretCheck compares the secret that an archive needs with the cluster's.
type SecretCheck struct {
	Needs, Has string // their IDs. Needs is "" for an archive of an earlier release
	Differs    bool
	Unreadable Unreadable
}

// CheckSecret finds out, without writing anything, whether the cluster has another secret than an archive needs.
func (c *Client) CheckSecret(ctx context.Context, file io.ReadSeeker) (out SecretCheck, _ error) {
	file, err := c.decrypted(ctx, file)
	if err != nil {
		return out, err
	}
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return out, err
	}
	in, err := archive.NewReader(file)
	if err != nil {
		return out, err
	}
	in.Close()
	secret, err := c.Secret(ctx)
	if err != nil {
		return out, err
	}
	out.Needs, out.Has = in.Header().Secret, secret.ID
	known := append(secret.Earlier, secret.ID)
	if slices.Contains(known, out.Needs) {
		return out, nil
	}
	hasEarlier := false // the archive brings the secrets that preceded the cluster's
	err = eachBlock(file, false, func(block archive.Block) error {
		rows, err := archive.Rows(block.Frame)
		if err != nil {
			return err
		}
		hasEarlier = hasEarlier || slices.ContainsFunc(rows, func(e store.Entry) bool { return plan.IsKeyringOf(e.Key, known) })
		checked, err := c.restore(ctx, block.Frame, true, apitypes.RestoreCheck)
		out.Unreadable.Add(checked.Unreadable)
		return err
	})
	if hasEarlier {
		out.Unreadable = Unreadable{} // it cannot be counted before those are restored
	}
	out.Differs = out.Needs != "" || out.Unreadable != Unreadable{}
	return out, err
}
