package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/store/archive"
)

// identity has the flag of verbs that open a backup.
type identity struct {
	Identity string `placeholder:"FILE" help:"The key of a backup that this cluster's secret does not open: another cluster secret, or an age private key."`
}

// keys returns what may open a backup: --identity, and the secrets on this machine.
func (i identity) keys(c *console, o operator) (archive.Identities, error) {
	all, err := readIdentities(i.Identity)
	if err != nil {
		return all, err
	}
	local, err := o.localSecrets(c)
	return all.With(archive.KeysOf(local)...), err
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
		old, err := findSecret(filepath.Join(filepath.Dir(file), f.Name()), "")
		if err == nil && !slices.Contains(all, old) {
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
		return none.With(archive.KeyOf(secret)), nil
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

type backupKeyVerb struct {
	secretSource `embed:""`
}

// Help implements kong.HelpProvider.
func (backupKeyVerb) Help() string {
	return `The keys open the backups of the cluster's secrets, and do nothing else. Give them to --identity of the
previous release, or to age. Whoever has them and a backup can read direct messages.

  grapevine backup key --data /var/lib/grapevine > backup-key.txt`
}

func (v *backupKeyVerb) Run(c *console) error {
	local, err := v.flags().localSecrets(c)
	if err != nil {
		return err
	}
	if len(local) == 0 {
		return &hinted{errors.New("found no cluster secret that this user can read"), noSecret}
	}
	bySecret, lines := map[string]string{}, []string{}
	for _, secret := range local {
		key := archive.KeyOf(secret).Private()
		bySecret[secret.ID()], lines = key, append(lines, "# cluster secret "+secret.ID(), key)
	}
	return c.say(bySecret, strings.Join(lines, "\n"))
}

// keepTheSecret is said when backups are set up or made.
const keepTheSecret = "Without it the backup cannot be read, so keep a copy of the secret somewhere else."

// warnOfEarlierBackups says, before a rotation begins, what that means for the backups that exist.
func warnOfEarlierBackups(c *console, now client.Secret, next config.Secret) {
	if now.ID == next.ID() {
		return
	}
	fmt.Fprintf(c.err, "Warning: the new secret does not open the backups that were made until now. They need the "+
		"old secret (%s), or a node's data directory. Keep your copy of that secret until they are gone.\n", now.ID)
}
