package main

import (
	"cmp"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/node/ops/backups"
	"grapevine/store/archive"
)

// identity has the flag of verbs that open a backup.
type identity struct {
	Identity string `placeholder:"FILE" help:"The key of a backup that this cluster's secret does not open: another cluster secret, or an age private key."`
}

// keys returns what may open a backup: --identity, the secrets on this machine and, unless api is nil, the cluster's.
func (i identity) keys(c *console, o operator, api *client.Client) (archive.Identities, error) {
	all, err := readIdentities(i.Identity)
	if err != nil {
		return all, err
	}
	local, err := o.localSecrets(c)
	if all = all.With(backups.KeysOf(local)...); err != nil || api == nil {
		return all, err
	}
	keys, err := api.BackupKeys(c.ctx)
	if client.StatusOf(err) == http.StatusNotFound { // it runs the previous release
		return all, nil
	}
	for _, key := range keys {
		all = all.With(archive.SecretKey(key))
	}
	return all, c.withAdvice(err)
}

// localSecrets returns the secret that the flags or the context name, and then the earlier ones that this machine has.
// It fails only if --secret-file cannot be read.
func (o operator) localSecrets(c *console) ([]config.Secret, error) {
	file := cmp.Or(o.SecretFile, c.secret)
	if o.SecretFile == "" && o.Data != "" {
		file = secretFileOf(o.Data)
	}
	if file == "" {
		return nil, nil
	}
	given, err := config.Config{SecretFile: file}.FindSecret()
	if err != nil && o.SecretFile != "" {
		return nil, &hinted{err, noSecret}
	} else if err != nil {
		return nil, nil
	}
	all := []config.Secret{given}
	if o.Data != "" {
		all = node.Secrets(o.Data, given)
	}
	neighbours, _ := os.ReadDir(filepath.Dir(file)) // the error for a backup names the secret that is missing
	for _, f := range neighbours {
		if !strings.HasPrefix(f.Name(), config.EarlierSecretPath(filepath.Base(file), "")) {
			continue
		}
		if old, err := findSecret(filepath.Join(filepath.Dir(file), f.Name()), ""); err == nil {
			all = append(all, old)
		}
	}
	return all, nil
}

func readIdentities(file string) (none archive.Identities, _ error) {
	if file == "" {
		return none, nil
	}
	if secret, err := findSecret(file, ""); err == nil {
		return none.With(backups.KeyOf(secret)), nil
	}
	const do = "give --identity a file with a cluster secret, which is 64 hex digits, " +
		"or one that age-keygen wrote, which has a line that starts with AGE-SECRET-KEY-"
	f, err := os.Open(file)
	if err != nil {
		return none, &hinted{err, do}
	}
	defer f.Close()
	identities, err := archive.ParseIdentities(f)
	if err != nil {
		return none, &hinted{fmt.Errorf("%s is not an age identity file, nor a cluster secret: %w", file, err), do}
	}
	return identities, nil
}

// key returns the key of the cluster's secret, or nil if the backup is not to be encrypted with that.
func (v *backupVerb) key(c *console, api *client.Client) (*client.BackupKey, error) {
	if v.Unencrypted || len(v.Recipients) > 0 {
		return nil, nil
	}
	keys, err := api.BackupKeys(c.ctx)
	if len(keys) > 0 {
		return &keys[0], nil
	}
	if client.StatusOf(err) != http.StatusNotFound {
		return nil, c.withAdvice(err)
	}
	local, _ := v.localSecrets(c) // the node runs the previous release
	if len(local) == 0 || v.Token != "" && v.Token != local[0].OperatorToken() {
		return nil, &hinted{fmt.Errorf("the node gives no key for the backup: %w", err), noSecret}
	}
	return new(client.BackupKey(backups.KeyOf(local[0]))), nil
}

// warnOfHeldUpgrade says that the previous release cannot restore a backup, while the cluster may go back to that.
func warnOfHeldUpgrade(c *console, api *client.Client) {
	if h, err := api.Health(c.ctx); err == nil && (h.Upgrade == nil || !h.Upgrade.Finalized) {
		fmt.Fprintln(c.err, "Warning: the previous release cannot open this backup. For one to go back with, "+
			"add --recipients.")
	}
}

// keepTheSecret is said when backups are set up or made.
const keepTheSecret = "Without it the backup cannot be read, so keep a copy of the secret somewhere else."

// warnOfEarlierBackups says, before a rotation begins, what that means for the backups that exist.
func warnOfEarlierBackups(c *console, now client.Secret, next config.Secret) {
	if now.ID == next.ID() {
		return
	}
	fmt.Fprintf(c.err, "Warning: the new secret does not open the backups that were made until now. The cluster still "+
		"opens them, but if it is lost, only the old secret (%s) does. Keep your copy of that until they are gone.\n",
		now.ID)
}
