package main

import (
	"path/filepath"
	"strings"
	"testing"

	"grapevine/testnet/simcluster"
)

func TestRestoringAnAccountSaysWhyItWaitsAndThenGivesUp(t *testing.T) {
	t.Parallel()
	onSite(t, simcluster.Layout{Nodes: 5, Copies: 1}, func(s *simulatedSite) {
		s.Join("ada")
		file := filepath.Join(s.dir, "all.gvb")
		s.says("backup "+file, "")
		for i := 1; i < len(s.Nodes); i++ {
			s.Crash(i)
		}
		out, ok := s.try("restore --account ada --yes " + file)
		advice := "To do: see `grapevine status --secret-file " + filepath.Join(s.dir, "secret") +
			" --node http://node-a:7400`"
		if waits := strings.Count(out, "Waiting"); ok || waits < 1 || waits > 3 || !strings.Contains(out, advice) {
			t.Errorf("it succeeds (%t), or says:\n%s", ok, out)
		}
	})
}
