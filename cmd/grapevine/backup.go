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
	"strings"
	"time"

	"golang.org/x/term"

	"grapevine/node/client"
	"grapevine/store/archive"
)

// backupVerbs create and verify backups.
type backupVerbs struct {
	Make   backupVerb     `cmd:"" default:"withargs" help:"Write a backup. This is the default, so you can omit make."`
	List   backupListVerb `cmd:"" help:"List the backups in a directory or bucket, with their state."`
	Verify verifyVerb     `cmd:"" help:"Check that a backup is complete and undamaged."`
	Key    backupKeyVerb  `cmd:"" help:"Print the age private keys that open the cluster's backups."`
}

// Help implements kong.HelpProvider.
func (backupVerbs) Help() string {
	return `Backs up the whole cluster while it keeps serving requests. Partitions are copied one at a time, so
writes made during the backup may be only partly included.

  grapevine backup monday.gvb --data a
  grapevine backup verify monday.gvb --data a
  grapevine backup s3://BUCKET/monday.gvb --data a
  grapevine backup - --data a | ssh safe 'cat >monday.gvb'

Use - for standard output or input. Bucket credentials come from AWS_ACCESS_KEY_ID and
AWS_SECRET_ACCESS_KEY, or from ~/.aws/credentials; for providers other than Amazon, add
?endpoint=URL. For scheduled backups, see grapevine node --backup-to.

The file holds direct messages and password hashes, so it is encrypted. Only the cluster's secret (the
file secret in a node's data directory) opens it: keep a copy of that somewhere else.`
}

type backupVerb struct {
	operator     `embed:""`
	File         string   `arg:"" help:"The file to create, s3://BUCKET/NAME, or - for standard output."`
	ThisNode     bool     `help:"Back up only this node's data. Use it when the other copies are lost."`
	WithoutFiles bool     `help:"Exclude the contents of media and other files. They will be unreadable after a restore."`
	Recipients   []string `xor:"key" placeholder:"KEY,…" help:"Encrypt the backup to these age public keys (age1…), instead of with the cluster secret."`
	Unencrypted  bool     `xor:"key" env:"-" help:"Do not encrypt the backup. Anyone who has the file can then read direct messages."`
}

// Help implements kong.HelpProvider.
func (backupVerb) Help() string { return backupVerbs{}.Help() }

func (v backupVerb) onOneNode() bool { return v.ThisNode }

func (v *backupVerb) Run(c *console) error {
	if _, err := archive.ParseRecipients(v.Recipients); err != nil {
		return usage{fmt.Errorf("--recipients: %w", err)}
	}
	api, err := v.client(c)
	if err != nil {
		return err
	}
	options := client.BackupOptions{
		ThisNode: v.ThisNode, WithoutFiles: v.WithoutFiles, Recipients: v.Recipients, Unencrypted: v.Unencrypted,
	}
	local, _ := v.localSecrets(c) // only a node of the previous release needs them
	api = api.With(client.WithSecrets(local...))
	var summary archive.Summary
	take := func(w io.Writer) (err error) {
		summary, err = api.BackUp(c.ctx, w, options, c.progress("partitions"))
		return err
	}
	if v.File == stdioName {
		if err := take(output{c.out}); err != nil {
			return c.withBackupAdvice(err)
		}
		return nil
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
	isBySecret := !v.Unencrypted && len(v.Recipients) == 0
	if err = c.summarize(v.File, summary); isBySecret && !c.json {
		fmt.Fprintln(c.out, keepTheSecret)
	}
	return err
}

// output reports the errors of standard output with advice.
type output struct{ io.Writer }

// Write implements io.Writer.
func (o output) Write(b []byte) (int, error) {
	n, err := o.Writer.Write(b)
	if err != nil {
		err = &hinted{fmt.Errorf("writing to standard output: %w", err), "check the program that reads it, or write to a file"}
	}
	return n, err
}

// withBackupAdvice adds advice to the error of a failed backup.
func (c *console) withBackupAdvice(err error) error {
	if h := (*hinted)(nil); errors.As(err, &h) {
		return h
	}
	if errors.Is(err, client.ErrNoBackupKey) {
		return &hinted{err, noSecret}
	}
	if errors.Is(err, archive.ErrSent) {
		return &hinted{err, "run it again; with TMPDIR set to a directory with free space, another node can take over such a partition"}
	}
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
	secretSource `embed:""`
	identity     `embed:""`
	File         string `arg:"" help:"The backup file, s3://BUCKET/NAME, or - for standard input."`
}

// Help implements kong.HelpProvider.
func (verifyVerb) Help() string {
	return `Exit code 0 means that the file, and any shared blocks that it uses, are complete and undamaged.
With the secret or the key that opens the backup, it needs no running cluster.

  grapevine backup verify monday.gvb --secret-file secret
  grapevine backup verify for-age.gvb --identity backup-key.txt`
}

func (v *verifyVerb) Run(c *console) error {
	keys, err := v.keys(c, v.flags())
	if err != nil {
		return err
	}
	f, err := openBackup(c, v.File, keys)
	if err != nil {
		return err
	}
	defer f.Close()
	summary, err := archive.Verify(f)
	if err != nil {
		c.reportDamage(v.File, err)
		if explained := withInvalidBackupAdvice(v.File, err); !errors.Is(err, explained) {
			return explained
		}
		return &hinted{fmt.Errorf("%s: %w", v.File, err), "the backup may be intact; check the disk, or the network and the credentials, and run it again"}
	}
	return c.summarize(v.File, summary)
}

// withInvalidBackupAdvice adds advice if err means that the file is not a usable backup. It returns
// other errors unchanged.
func withInvalidBackupAdvice(file string, err error) error {
	switch {
	case errors.As(err, new(*archive.SecretError)):
		return &hinted{fmt.Errorf("%s: %w", file, err), "add --identity FILE, with the secret that the cluster had when " +
			"the backup was made. No token opens it. After a rotation, it is secret.old-ID beside a node's secret"}
	case errors.Is(err, archive.ErrEncrypted):
		return &hinted{fmt.Errorf("%s: %w", file, err), "add --identity FILE, with the age private key of one of its recipients"}
	case errors.Is(err, archive.ErrIdentity):
		return &hinted{fmt.Errorf("%s: %w", file, err), "give --identity the private key of one of the recipients that were set when the backup was made"}
	case errors.Is(err, archive.ErrShared):
		return &hinted{fmt.Errorf("%s: %w", file, archive.ErrShared), "specify the backup by its path or s3:// URL, in the place where it was written"}
	case errors.Is(err, archive.ErrBlock):
		return &hinted{fmt.Errorf("%s: %w", file, err), "if you copied the backup, copy the blocks-… folder next to it too; otherwise use another backup, " +
			"or restore with --skip-damaged-files"}
	case errors.Is(err, errReadOnce):
		return &hinted{err, "set TMPDIR to a directory with space for the backup, or specify a file"}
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
	Secret     string    `json:"secret,omitempty"` // the ID of the one that a restore needs
}

func (c *console) summarize(file string, s archive.Summary) error {
	r := backupReport{
		File: file, Cluster: s.Header.Cluster, Node: s.Header.Node, Taken: s.Header.Taken,
		Partitions: s.Partitions, Of: s.Header.Partitions(), Rows: s.Rows, Files: s.Header.Files, Blocks: s.Blocks, Lacking: s.Lacking, Bytes: s.Bytes, Digest: s.Digest,
		Secret: s.Header.Secret,
	}
	if c.json {
		return c.encode(r)
	}
	of := "cluster " + r.Cluster
	if r.Node != "" {
		of = "node " + short(r.Node) + " of " + of
	}
	extent := "complete"
	if !s.Whole() {
		extent = "partial"
	}
	fmt.Fprintf(c.out, "%s is a %s backup of %s, taken %s: %d of %d partitions, %d rows, %s, %d bytes, digest %s.\n",
		file, extent, of, r.Taken.Format(time.RFC3339), r.Partitions, r.Of, r.Rows, r.content(), r.Bytes, r.Digest)
	if r.Secret != "" {
		fmt.Fprintf(c.out, "To restore it, use the cluster secret with the ID %s.\n", r.Secret)
	}
	c.reportLacking(r.Lacking)
	return nil
}

func (c *console) reportLacking(blocks int64) {
	if blocks > 0 {
		fmt.Fprintf(c.out, "The backup is missing %s of files; those files are incomplete.\n", count(int(blocks), "block"))
	}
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

// waitNotice returns a function that says why a command waits, whenever the reason changes.
func (c *console) waitNotice() func(error) {
	var said string
	return func(why error) {
		if why.Error() != said {
			said = why.Error()
			fmt.Fprintf(c.err, "Waiting, for a few minutes at most: %s\n%s\n", said,
				c.adaptAdvice("`grapevine status` shows whether data is unreachable or lost. You can interrupt this."))
		}
	}
}

type restoreVerb struct {
	operator    `embed:""`
	destructive `embed:""`

	File  string `arg:"" help:"The backup file, s3://BUCKET/NAME, or - for standard input."`
	Force bool   `xor:"whole" help:"Restore into a cluster that is not empty, to continue an interrupted restore. This brings back data deleted since the backup."`

	Files    bool   `env:"-" xor:"whole" help:"Restore only the contents of the files that status reports as lost, into a cluster in use."`
	Lost     bool   `env:"-" xor:"whole" help:"Restore only the partitions that status reports as lost, into a cluster in use."`
	Account  string `env:"-" xor:"whole" placeholder:"NAME" help:"Restore only this deleted or damaged account, into a cluster in use. Its name at the time of the backup, or its ID."`
	Username string `env:"-" placeholder:"NAME" help:"With --account: a new name for a deleted account whose name has been taken."`

	identity `embed:""`

	SkipDamagedFiles bool `help:"Restore a scheduled backup although some of its shared blocks are missing or damaged. The files that use them will be unreadable."`
}

// Help implements kong.HelpProvider.
func (restoreVerb) Help() string {
	return `The new cluster can have any number of nodes. The whole file is checked before anything is written.

  grapevine node --data new --secret-file old-secret
  grapevine restore monday.gvb --data new
  grapevine restore --account ada monday.gvb --data a
  grapevine restore --lost monday.gvb --data a

The old cluster's secret opens the backup, and keeps users logged in. If it was rotated after the
backup, rotate it again. If a restore is interrupted, run it again with --force.
Never use --force on a cluster in use: it brings back data deleted since the backup.`
}

// undoneByRestore is said after every restore of a cluster, since a backup cannot know what came after it.
const undoneByRestore = "whatever was revoked after the backup is valid again, and later blocks, suspensions and password changes are undone. " +
	"If the secret was rotated or a node was revoked since, the old secret and its operator token open this cluster: " +
	"run `grapevine secret rotate --replace all --secret-file FILE` before you make it reachable"

const settingsNotRestored = "settings that were stored in the original cluster, such as mail and backups, are not in a backup. " +
	"If this cluster replaces it, set them again; see `grapevine config set --help`"

const partialRestore = "this backup of one node has only %d of %d partitions. The accounts in the others are " +
	"not restored, and the community's settings may be missing too. " +
	"Check them with `grapevine community show` before you make this cluster reachable"

// checkSecret warns, and asks in a terminal, if the cluster has another secret than the backup needs. It returns what it has listed.
func (v *restoreVerb) checkSecret(c *console, api *client.Client, file io.ReadSeeker) (client.Unreadable, error) {
	check, err := api.CheckSecret(c.ctx, file)
	if err != nil {
		return check.Unreadable, v.failed(c, err)
	}
	if !check.Differs {
		return check.Unreadable, nil
	}
	if check.Needs != "" {
		fmt.Fprintf(c.err, "Warning: the backup needs the secret with the ID %s, but this cluster has %s. Nothing has been restored yet. "+
			"To keep logins and keys, restore into a new cluster that is started with that secret.\n", check.Needs, check.Has)
	}
	warnOfUnreadable(c, check.Unreadable)
	return check.Unreadable, v.confirm(c, "restore %s with another secret, which logs everybody out", v.File)
}

func (v *restoreVerb) Run(c *console) error {
	if v.Username != "" && v.Account == "" {
		return usage{errors.New("--username needs --account")}
	}
	api, err := v.client(c)
	if err != nil {
		return err
	}
	keys, err := v.keys(c, v.operator)
	if err != nil {
		return err
	}
	f, err := openBackup(c, v.File, keys)
	if err != nil {
		return err
	}
	defer f.Close()
	f.SkipDamagedBlocks = v.SkipDamagedFiles
	api = api.With(client.WithWaitNotice(c.waitNotice()))
	if v.Account != "" {
		return v.restoreAccount(c, api, f)
	}
	if v.Lost {
		return v.restoreLost(c, api, f)
	}
	if v.Files {
		return v.restoreFiles(c, api, f)
	}
	if v.Force {
		ring, err := api.Ring(c.ctx)
		if err != nil {
			return c.withAdvice(err)
		}
		if err := v.confirm(c, "restore %s into cluster %s, which brings back data deleted since the backup", v.File, ring.Cluster); err != nil {
			return err
		}
	}
	warned, err := v.checkSecret(c, api, f)
	if err != nil {
		return err
	}
	var unreadable client.Unreadable
	summary, err := api.RestoreAndCount(c.ctx, f, v.Force, c.progress("rows"), &unreadable)
	if err != nil {
		return v.failed(c, err)
	}
	if unreadable != warned {
		warnOfUnreadable(c, unreadable)
	}
	undone := c.adaptAdvice(undoneByRestore)
	fmt.Fprintf(c.err, "Warning: %s.\n", undone)
	fmt.Fprintf(c.err, "Note: %s.\n", settingsNotRestored)
	notes := []string{undone, settingsNotRestored}
	if !summary.Whole() {
		partial := c.adaptAdvice(fmt.Sprintf(partialRestore, summary.Partitions, summary.Header.Partitions()))
		fmt.Fprintf(c.err, "Warning: %s.\n", partial)
		notes = append(notes, partial)
	}
	if c.json {
		return c.encode(map[string]any{
			"file": v.File, "rows": summary.Rows, "lacking": summary.Lacking, "digest": summary.Digest,
			"unreadable": unreadable, "notes": notes,
		})
	}
	fmt.Fprintf(c.out, "Restored %d rows from %s. Timelines and follower lists are being rebuilt in the background.\n", summary.Rows, v.File)
	c.reportLacking(summary.Lacking)
	c.mentionOverdue(api)
	return nil
}

// failed adds advice to the error of a restore.
func (v *restoreVerb) failed(c *console, err error) error {
	if explained := withInvalidBackupAdvice(v.File, err); !errors.Is(err, explained) {
		return explained
	}
	switch p, isProblem := errors.AsType[*client.Problem](err); {
	case isProblem && p.Status == http.StatusConflict:
		what, do, _ := strings.Cut(p.Detail, "; ")
		if strings.Contains(do, "resume") { // the API's name for --force
			do = "restore into an empty cluster; if this one holds only part of the same backup, add --force to " +
				"continue. On a cluster in use, --force brings back data deleted since the backup"
		}
		return &hinted{reworded{err, what}, cmp.Or(do, "correct that, and run the command again")}
	case isProblem && p.Status < 500:
		return c.withAdvice(err)
	}
	return &hinted{err, "fix the problem, then run it again with --force to continue"}
}
