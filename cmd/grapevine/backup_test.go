package main

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"grapevine/node/config"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func TestAReplacementClusterBacksUpOnlyOnceItIsRestored(t *testing.T) {
	t.Parallel()
	onSite(t, simcluster.Layout{Nodes: 1}, func(old *simulatedSite) {
		dir, _, _ := old.backUpPicture()
		file := filepath.Join(dir, old.says("backup list", `verified +\S+ +`+config.Secret{1}.ID()+` +(\S+)`))
		for _, target := range []string{dir, old.T.TempDir()} { // in a new target, it begins with an empty backup
			openSite(old.T, simcluster.Layout{Nodes: 5}, config.Secret{1}, func(s *simulatedSite) {
				s.says("config set --backup-to "+target, "")
				time.Sleep(2 * time.Minute)
				s.says("restore "+file, "")
				time.Sleep(90 * time.Second)
				all := testenv.Must(s.Operator().Backups(s.T.Context())).Items
				if len(all) != 2 || all[1].Cluster != s.Nodes[0].Store().Ring().Cluster().ID || all[1].Blocks == 0 || *all[1].Rows < *all[0].Rows {
					s.T.Errorf("the backups are:\n%s", s.says("backup list", "(?s).*"))
				}
			})
		}
	})
}

func TestARestoredCopyIsWarnedOfAnotherSecretFirstAndInheritsNoSettings(t *testing.T) {
	t.Parallel()
	onSite(t, simcluster.Layout{Nodes: 1}, func(old *simulatedSite) {
		dir, _, _ := old.backUpPicture()
		if out, ok := old.try("config set --backup-keep x"); ok || !strings.Contains(out, `--backup-keep: "x" must be`) {
			old.T.Errorf("a bad value: %s", out)
		}
		file := filepath.Join(dir, "by-hand.gvb")
		old.says("backup "+file, "secret with the ID "+config.Secret{1}.ID())
		openSite(old.T, simcluster.Layout{Nodes: 1}, config.Secret{2}, func(s *simulatedSite) {
			needs := "needs the cluster secret with the ID " + config.Secret{1}.ID()
			if out, ok := s.try("restore " + file); ok || !strings.Contains(out, needs) {
				s.T.Errorf("with only the file: %s", out)
			}
			var out strings.Builder
			asked := &console{ctx: s.T.Context(), client: s.Operator(), out: &out, err: &out, answers: strings.NewReader("n\n")}
			as, key := operator{Token: s.Tokens[simcluster.Operator]}, identity{filepath.Join(old.dir, "secret")}
			err := (&restoreVerb{operator: as, identity: key, File: file}).Run(asked)
			if err == nil || !strings.Contains(out.String(), config.Secret{1}.ID()+", but this cluster has "+config.Secret{2}.ID()) {
				s.T.Errorf("%v: %s", err, &out)
			}
			const wasStillEmpty = `(?s)Nothing has been restored yet.*are not in a backup.*Restored \d+ rows`
			s.says("restore "+file+" --identity "+key.Identity, wasStillEmpty)
			time.Sleep(2 * time.Minute)
			if kept := testenv.Must(old.Operator().Backups(s.T.Context())).Items; len(kept) != 2 {
				s.T.Errorf("the original's target has %+v", kept)
			}
		})
	})
}
