package sqlreplica

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/testenv"
)

// block returns the manual page's only code block in a language.
func block(t *testing.T, language string) string {
	t.Helper()
	text, err := os.ReadFile("../../../docs/change-feed.md")
	if err != nil {
		t.Fatal(err)
	}
	found := regexp.MustCompile("(?ms)^```"+language+"\n(.*?)^```$").FindAllStringSubmatch(string(text), -1)
	if len(found) != 1 {
		t.Fatalf("the page has %d blocks of %s", len(found), language)
	}
	return found[0][1]
}

// liked returns changes with four posts by ada, which have 4 to 1 likes, and one by bob.
func liked() []client.Change {
	lines := []client.Change{user("", ada, "ada"), user("", bob, "bob")}
	for i := range 4 {
		p := social.NewID(3, at)
		lines = append(lines, post("", p, ada))
		for range 4 - i {
			fan := social.NewID(9, at)
			lines = append(lines, user("", fan, "fan"+fan),
				put("", social.TypeLike, fan+"/"+p, social.Reaction{User: fan, Post: p, CreatedAt: at}))
		}
	}
	return append(lines, post("", social.NewID(60000, at), bob), mark("1", 0))
}

func manualQueryWorks(t *testing.T, to string) {
	m := open(t, to)
	m.follow(t, &script{lines: liked()})
	if got := m.queryText(t, "SELECT count(*), max(likes), min(likes), min(username) FROM ("+block(t, "sql")+") AS answer", 4); got != "3 4 2 ada" {
		t.Errorf("rows, most and fewest likes: %s", got)
	}
}

func TestTheProgramInTheManualFindsTheTables(t *testing.T) {
	t.Parallel()
	testenv.RequireFull(t)
	var python string
	for _, python = range []string{"python3", "/usr/bin/python3"} { // only Debian's Python finds Debian's libraries
		if exec.CommandContext(t.Context(), python, "-c", "import sqlalchemy").Run() == nil {
			break
		}
		python = ""
	}
	if python == "" {
		t.Skip("there is no SQLAlchemy on this machine")
	}
	dir := t.TempDir()
	open(t, "sqlite:"+filepath.Join(dir, "grapevine.db")).follow(t, &script{lines: liked()})
	cmd := exec.CommandContext(t.Context(), python, "-W", "error", "-c", block(t, "python"))
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil || string(out) != "ada 4\nbob 1\n" {
		t.Errorf("%v: %s", err, out)
	}
}
