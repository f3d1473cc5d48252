package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/term"

	"grapevine/node/client"
	"grapevine/store/archive"
	"grapevine/store/backupstore"
)

// backupVerbs create and verify backups.
type backupVerbs struct {
	Make   backupVerb `cmd:"" default:"withargs" help:"Write a backup. This is the default, so you can omit make."`
	Verify verifyVerb `cmd:"" help:"Check that a backup is complete and undamaged."`
}

// Help implements kong.HelpProvider.
func (backupVerbs) Help() string {
	return `Backs up the whole cluster while it keeps serving requests. Partitions are copied one at a time, so
writes made during the backup may be only partly included.

  grapevine backup monday.gvb --data a
  grapevine backup verify monday.gvb
  grapevine backup s3://BUCKET/monday.gvb --data a
  grapevine backup - --data a | ssh safe 'cat >monday.gvb'

Use - for standard output or input, which is buffered in a temporary file in $TMPDIR. Bucket credentials
come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or from ~/.aws/credentials; for providers
other than Amazon, add ?endpoint=URL. For scheduled backups, see grapevine node
--backup-to.

The file is not encrypted; passwords are stored in it as hashes. Keep a copy of the cluster's secret
(the file secret in a node's data directory) somewhere else. If you restore with the same secret, users
stay logged in.`
}

type backupVerb struct {
	operator     `embed:""`
	File         string `arg:"" help:"The file to create, s3://BUCKET/NAME, or - for standard output."`
	ThisNode     bool   `help:"Back up only this node's data. Use it when the other copies are lost."`
	WithoutFiles bool   `help:"Exclude the contents of media and other files. They will be unreadable after a restore."`
}

// Help implements kong.HelpProvider.
func (backupVerb) Help() string { return backupVerbs{}.Help() }

func (v backupVerb) onOneNode() bool { return v.ThisNode }

func (v *backupVerb) Run(c *console) error {
	api, err := v.client(c)
	if err != nil {
		return err
	}
	var summary archive.Summary
	take := func(f archive.File) (err error) {
		backUp := api.BackUp
		if v.WithoutFiles {
			backUp = api.BackUpWithoutFiles
		}
		summary, err = backUp(c.ctx, f, v.ThisNode, c.progress("partitions"))
		return err
	}
	if v.File == stdioName {
		f, err := newTemporary()
		if err != nil {
			return err
		}
		defer f.Close()
		if err := take(f); err != nil {
			return c.withBackupAdvice(err)
		}
		return c.pipe(f)
	}
	kept, name, err := storageOf(v.File)
	if err != nil {
		return err
	}
	if f, err := kept.Open(c.ctx, name); err == nil {
		_ = f.Close() // it was not read
		return &hinted{fmt.Errorf("%s already exists", v.File), "choose a file name that does not exist yet"}
	} else if !errors.Is(err, fs.ErrNotExist) {
		return withStorageAdvice(err)
	}
	if err := kept.Write(c.ctx, name, take); err != nil {
		return c.withBackupAdvice(err)
	}
	return c.summarize(v.File, summary)
}

// storageOf returns the storage that holds a backup, and the backup's name in it.
func storageOf(file string) (archive.Storage, string, error) {
	at, err := archive.ParseLocation(file)
	if err != nil {
		return nil, "", usage{fmt.Errorf("%q %w", file, err)}
	}
	var name string
	if at.Bucket == "" {
		at.Dir, name = filepath.Dir(file), filepath.Base(file)
	} else {
		slash := strings.LastIndex(at.Prefix, "/")
		at.Prefix, name = at.Prefix[:max(0, slash)], at.Prefix[slash+1:]
	}
	if name == "" {
		return nil, "", usage{fmt.Errorf("%q has no file name; add one, such as s3://%s/monday.gvb", file, at.Bucket)}
	}
	kept, err := backupstore.Open(at, "")
	if err != nil {
		return nil, "", usage{err}
	}
	return kept, name, nil
}

// withStorageAdvice adds advice to an error from backup storage.
func withStorageAdvice(err error) error {
	do := "choose a file in a writable directory, on a disk with free space"
	if !errors.As(err, new(*fs.PathError)) {
		do = "check the bucket name, the credentials in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY and, for providers other than Amazon, ?endpoint=URL"
	}
	return &hinted{err, do}
}

// stdioName is the file name that stands for standard input or output.
const stdioName = "-"

// pipe writes a file to standard output.
func (c *console) pipe(f *os.File) error {
	_, err := f.Seek(0, io.SeekStart)
	if err == nil {
		_, err = io.Copy(c.out, f)
	}
	if err != nil {
		return &hinted{fmt.Errorf("writing to standard output: %w", err), "check the program that reads it, or write to a file"}
	}
	return nil
}

// newTemporary creates a temporary file that exists until it is closed.
func newTemporary() (*os.File, error) {
	f, err := os.CreateTemp("", "grapevine-backup-*")
	if err != nil {
		return nil, &hinted{err, "set TMPDIR to a writable directory"}
	}
	_ = os.Remove(f.Name())
	return f, nil
}

// openBackup opens a backup file. Sources that cannot be read twice (standard input and objects in
// a bucket) are copied first.
func openBackup(c *console, name string) (*os.File, error) {
	var in io.ReadCloser = os.Stdin
	if strings.Contains(name, "://") {
		kept, file, err := storageOf(name)
		if err != nil {
			return nil, err
		}
		if in, err = kept.Open(c.ctx, file); err != nil {
			return nil, withStorageAdvice(err)
		}
		defer in.Close()
	} else if name != stdioName {
		f, err := os.Open(name)
		if err != nil {
			return nil, &hinted{err, "specify a file written by grapevine backup"}
		}
		return f, nil
	}
	f, err := newTemporary()
	if err != nil {
		return nil, err
	}
	if _, err = io.Copy(f, in); err == nil {
		_, err = f.Seek(0, io.SeekStart)
	}
	if err != nil {
		_ = f.Close()
		return nil, &hinted{fmt.Errorf("reading %s: %w", cmp.Or(strings.TrimPrefix(name, stdioName), "standard input"), err), "check that TMPDIR has space for the backup, or use a file"}
	}
	return f, nil
}

// withBackupAdvice adds advice to the error of a failed backup.
func (c *console) withBackupAdvice(err error) error {
	if errors.As(err, new(*fs.PathError)) || errors.Is(err, archive.ErrWriting) {
		return withStorageAdvice(err)
	}
	var p *client.Problem
	var unasked *url.Error
	if errors.As(err, &p) && p.RetryAfter > 0 || p == nil && !errors.As(err, &unasked) {
		return &hinted{err, "see `grapevine status`; if some data has permanently lost its other copies, `--this-node` saves what one node has"}
	}
	return c.withAdvice(err)
}

type verifyVerb struct {
	File string `arg:"" help:"The backup file, s3://BUCKET/NAME, or - for standard input."`
}

// Help implements kong.HelpProvider.
func (verifyVerb) Help() string {
	return `Exit code 0 means that the file is complete and undamaged.

  grapevine backup verify monday.gvb`
}

func (v *verifyVerb) Run(c *console) error {
	f, err := openBackup(c, v.File)
	if err != nil {
		return err
	}
	defer f.Close()
	summary, err := archive.Verify(f)
	if err != nil {
		return withInvalidBackupAdvice(v.File, err)
	}
	return c.summarize(v.File, summary)
}

// withInvalidBackupAdvice adds advice if err means that the file is not a usable backup. It returns
// other errors unchanged.
func withInvalidBackupAdvice(file string, err error) error {
	switch {
	case errors.Is(err, archive.ErrDamaged):
		return &hinted{fmt.Errorf("%s: %w", file, err), "use another copy of the file, or another backup"}
	case errors.Is(err, archive.ErrNoArchive):
		return &hinted{fmt.Errorf("%s: %w", file, err), "specify a file written by grapevine backup"}
	case errors.Is(err, archive.ErrVersion):
		return &hinted{fmt.Errorf("%s: %w", file, err), "use the release that wrote it, or a later one"}
	}
	return err
}

// backupReport is the output for a backup that was made or verified.
type backupReport struct {
	File       string    `json:"file"`
	Cluster    string    `json:"cluster"`
	Node       string    `json:"node,omitempty"`
	Taken      time.Time `json:"taken"`
	Partitions int       `json:"partitions"`
	Of         int       `json:"of"`
	Rows       int64     `json:"rows"`
	Files      bool      `json:"files"`             // the backup includes file contents
	Blocks     int64     `json:"blocks"`            // of files
	Lacking    int64     `json:"lacking,omitempty"` // blocks that no node could supply
	Bytes      int64     `json:"bytes"`
	Digest     string    `json:"digest"`
}

func (c *console) summarize(file string, s archive.Summary) error {
	r := backupReport{
		File: file, Cluster: s.Header.Cluster, Node: s.Header.Node, Taken: s.Header.Taken,
		Partitions: s.Partitions, Of: s.Header.Partitions(), Rows: s.Rows, Files: s.Header.Files, Blocks: s.Blocks, Lacking: s.Lacking, Bytes: s.Bytes, Digest: s.Digest,
	}
	if c.json {
		return c.encode(r)
	}
	of := "cluster " + r.Cluster
	if r.Node != "" {
		of = "node " + short(r.Node) + " of " + of
	}
	fmt.Fprintf(c.out, "%s is a complete backup of %s, taken %s: %d of %d partitions, %d rows, %s, %d bytes, digest %s.\n",
		file, of, r.Taken.Format(time.RFC3339), r.Partitions, r.Of, r.Rows, r.content(), r.Bytes, r.Digest)
	if r.Lacking > 0 {
		fmt.Fprintf(c.out, "It is missing %s of files that no node could provide; those files are incomplete.\n", count(int(r.Lacking), "block"))
	}
	return nil
}

// content describes the file contents that a backup includes.
func (r backupReport) content() string {
	if !r.Files {
		return "without file contents"
	}
	return count(int(r.Blocks), "block") + " of files"
}

// progress returns a function that shows progress on standard error, or nil if that is
// not a terminal.
func (c *console) progress(what string) client.Progress {
	f, ok := c.err.(*os.File)
	if !ok || !term.IsTerminal(int(f.Fd())) {
		return nil
	}
	return func(done, total int, rows int64) {
		end := ""
		if done == total {
			end = "\n"
		}
		line := fmt.Sprintf("%d of %d %s, %d rows", done, total, what, rows)
		_, _ = io.WriteString(f, "\r"+line+strings.Repeat(" ", max(0, 60-len(line)))+end)
	}
}

type restoreVerb struct {
	operator    `embed:""`
	destructive `embed:""`

	File  string `arg:"" help:"The backup file, s3://BUCKET/NAME, or - for standard input."`
	Force bool   `help:"Restore into a cluster that is not empty, to continue an interrupted restore. This brings back data deleted since the backup."`
}

// Help implements kong.HelpProvider.
func (restoreVerb) Help() string {
	return `The new cluster can have any number of nodes. The whole file is checked before anything is written.

  grapevine node --data new --secret-file old-secret
  grapevine restore monday.gvb --data new

With the old cluster's secret, users stay logged in. If a restore is interrupted, run it again
with --force. Never use --force on a cluster in use: it brings back data deleted since the backup.`
}

func (v *restoreVerb) Run(c *console) error {
	api, err := v.client(c)
	if err != nil {
		return err
	}
	f, err := openBackup(c, v.File)
	if err != nil {
		return err
	}
	defer f.Close()
	if v.Force {
		ring, err := api.Ring(c.ctx)
		if err != nil {
			return c.withAdvice(err)
		}
		if err := v.confirm(c, "restore %s into cluster %s, which brings back data deleted since the backup", v.File, ring.Cluster); err != nil {
			return err
		}
	}
	var unreadable client.Unreadable
	summary, err := api.RestoreAndCount(c.ctx, f, v.Force, c.progress("rows"), &unreadable)
	if err != nil {
		return v.failed(c, err)
	}
	warnOfUnreadable(c, unreadable)
	if c.json {
		return c.encode(map[string]any{"file": v.File, "rows": summary.Rows, "digest": summary.Digest, "unreadable": unreadable})
	}
	fmt.Fprintf(c.out, "Restored %d rows from %s. Timelines and follower lists are being rebuilt in the background.\n", summary.Rows, v.File)
	return nil
}

// failed adds advice to the error of a restore.
func (v *restoreVerb) failed(c *console, err error) error {
	if explained := withInvalidBackupAdvice(v.File, err); !errors.Is(err, explained) {
		return explained
	}
	var p *client.Problem
	switch {
	case client.StatusOf(err) == http.StatusConflict:
		return &hinted{err, "restore into an empty cluster; if this one holds only part of the same backup, add --force to continue. On a cluster in use, " +
			"--force brings back data deleted since the backup"}
	case errors.As(err, &p) && p.Status < 500:
		return c.withAdvice(err)
	}
	return &hinted{err, "fix the problem, then run it again with --force to continue"}
}
