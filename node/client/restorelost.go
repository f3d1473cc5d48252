package client

import (
	"context"
	"encoding/base64"
	"errors"
	"io"
	"slices"
	"time"

	"grapevine/node/apitypes"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/archive"
	"grapevine/store/ring"
)

// RestoreLostStep performs one step of RestoreLost.
func (c *Client) RestoreLostStep(ctx context.Context, in LostRestore) (out RestoredLoss, err error) {
	return out, c.call(ctx, "POST", "/v1/cluster/restore/lost", in, &out)
}

// RestoreLost fills the lost partitions from an archive of the same cluster, while the others keep serving. It verifies
// the whole archive first, and can be repeated. If partitions are lost, it calls confirm before anything is written; an
// error ends the restore. It needs the operator token, and fails with a social.Error if the archive lacks a partition.
func (c *Client) RestoreLost(
	ctx context.Context, file io.ReadSeeker, confirm func(lost RestoredLoss, taken time.Time) error, progress Progress,
) (sum RestoredLoss, _ error) {
	file, err := c.decrypted(ctx, file)
	if err != nil {
		return sum, err
	}
	saved, err := readOutline(file)
	if err != nil {
		return sum, err
	}
	in := LostRestore{Step: apitypes.LostBegin, Cluster: saved.header.Cluster, Taken: saved.header.Taken}
	if sum, err = c.RestoreLostStep(ctx, in); err != nil || len(sum.Partitions) == 0 {
		return sum, err
	}
	in.Node, in.Partitions = sum.Node, sum.Partitions
	finish, total := in, 0
	for _, p := range in.Partitions {
		if saved.vectors[p] == "" {
			return sum, social.Errorf(social.NotFound, "the backup does not have partition %d", p)
		}
		finish.Vectors, total = append(finish.Vectors, saved.vectors[p]), total+saved.rows[p]
	}
	if err := confirm(sum, in.Taken); err != nil {
		return sum, err
	}
	step := func(name string, in LostRestore) (out RestoredLoss, err error) {
		in.Step = name
		err = c.patiently(ctx, func() (err error) {
			out, err = c.RestoreLostStep(ctx, in)
			return err
		})
		return out, err
	}
	sent, places := 0, ring.New(ring.NewView(ring.Cluster{PartitionBits: saved.header.PartitionBits}))
	isLost := func(p store.Partition) bool { return slices.Contains(in.Partitions, int(p)) }
	err = eachBlock(file, true, func(block archive.Block) error {
		data, isContent, err := archive.Content(block.Frame)
		switch {
		case err != nil:
			return err
		case isContent && (isLost(block.Partition) || isLost(places.PartitionOf(store.BlockIDOf(data).Slot()))):
			return c.restoreContent(ctx, block)
		case isContent || !isLost(block.Partition):
			return nil
		}
		rows := in
		rows.Block = base64.StdEncoding.EncodeToString(block.Frame)
		done, err := step(apitypes.LostRows, rows)
		if sent, sum.Rows = sent+block.Rows, sum.Rows+done.Rows; progress != nil {
			progress(sent, total, int64(sum.Rows))
		}
		return err
	})
	for more := true; more && err == nil; more = in.After != "" {
		var page RestoredLoss
		page, err = step(apitypes.LostPairs, in)
		in.After = page.Next
	}
	if err == nil {
		var done RestoredLoss
		done, err = step(apitypes.LostFinish, finish)
		sum.Deleted = done.Deleted
	}
	return sum, err
}

func (c *Client) restoreContent(ctx context.Context, block archive.Block) error {
	return c.patiently(ctx, func() error {
		_, err := c.restore(ctx, block.Frame, true, apitypes.RestoreFiles)
		return err
	})
}

// outline is what an archive has of each partition.
type outline struct {
	header  archive.Header
	vectors map[int]string
	rows    map[int]int
}

// readOutline reads and verifies a whole archive.
func readOutline(file io.ReadSeeker) (out outline, _ error) {
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return out, err
	}
	in, err := archive.NewReader(file)
	if err != nil {
		return out, err
	}
	defer in.Close()
	out = outline{in.Header(), map[int]string{}, map[int]int{}}
	for err == nil {
		var block archive.Block
		block, err = in.Next()
		out.rows[int(block.Partition)] += block.Rows
	}
	if !errors.Is(err, io.EOF) {
		return out, err
	}
	for p := range out.header.Partitions() {
		if v := in.Vector(store.Partition(p)); v != nil {
			out.vectors[p] = base64.StdEncoding.EncodeToString(v.Append(nil))
		}
	}
	return out, nil
}
