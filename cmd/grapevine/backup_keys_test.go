package main

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"grapevine/node/config"
	"grapevine/store/archive"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// readableIn counts the backups and pictures in a directory that need no key.
func readableIn(s *simulatedSite, dir string) (found int) {
	s.Succeeds(filepath.WalkDir(dir, func(file string, _ fs.DirEntry, err error) error {
		content, _ := os.ReadFile(file) // a directory has none
		if bytes.HasPrefix(content, []byte(archive.Magic)) || bytes.HasPrefix(content, []byte("GIF8")) {
			found++
		}
		return err
	}))
	return found
}

// newestBackup returns the file of the last scheduled backup.
func newestBackup(s *simulatedSite, dir string) string {
	all := testenv.Must(filepath.Glob(filepath.Join(dir, "grapevine-*.gvb")))
	return all[len(all)-1]
}

func TestScheduledBackupsAndTheirFilesAreEncryptedUnlessAFlagSaysOtherwise(t *testing.T) {
	t.Parallel()
	onSite(t, simcluster.Layout{Nodes: 1}, func(s *simulatedSite) {
		dir, _, _ := s.backUpPicture()
		s.says("backup verify "+newestBackup(s, dir), `complete backup .* [1-9]\d* blocks? of files`)
		s.Equal("0", readableIn(s, dir))

		plain := s.T.TempDir()
		s.says("config set --backup-unencrypted --backup-to "+plain, "")
		time.Sleep(10 * time.Second)
		s.Equal("true", readableIn(s, plain) >= 2)

		// Without the flag, an encrypted one follows at once, and the earlier one still opens.
		earlier := newestBackup(s, plain)
		s.says("config unset backup-unencrypted", "")
		time.Sleep(2 * time.Minute)
		s.says("backup list", `(?s)verified +NO .*verified +yes `)
		s.says("backup verify "+earlier, "complete backup")
	})
}

func TestARotationWarnsOfEarlierBackupsFirstAndTheOldSecretStillOpensThem(t *testing.T) {
	t.Parallel()
	onSite(t, simcluster.Layout{Nodes: 1}, func(s *simulatedSite) {
		dir, _, _ := s.backUpPicture()
		before, oldID := newestBackup(s, dir), config.Secret{1}.ID()
		const rotate = "secret rotate --node https://node-a:7400"
		s.says(rotate, `(?s)does not open the backups that were made until now.*`+oldID+`.*About to give`)
		s.says("backup verify "+before, "complete backup") // with the secret that is kept beside the new one
		s.says("restore --account ada "+before, "Nothing of @ada")

		s.Succeeds(os.Remove(config.EarlierSecretPath(filepath.Join(s.dir, "secret"), oldID)))
		if out, ok := s.try("backup verify " + before); ok || !strings.Contains(out, "secret with the ID "+oldID) {
			s.T.Errorf("with only the new secret: %s", out)
		}

		// A backup follows that needs only the new secret, for its files too.
		time.Sleep(2 * time.Minute)
		s.says("backup verify "+newestBackup(s, dir), `complete backup .* [1-9]\d* blocks? of files`)
	})
}

func TestABackupThatIsMadeByHandInTheTargetKeepsNoSharedBlocks(t *testing.T) {
	t.Parallel()
	onSite(t, simcluster.Layout{Nodes: 1}, func(s *simulatedSite) {
		dir, _, _ := s.backUpPicture()
		s.says("backup "+filepath.Join(dir, "by-hand.gvb"), "")
		s.says("config set --backup-every 1m", "")
		time.Sleep(3 * time.Minute)
		s.Equal("[]", testenv.Must(filepath.Glob(filepath.Join(dir, "catalog-*", "*.pinned"))))
	})
}
