package dump

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"

	"grapevine/services/social"
	"grapevine/testnet/testenv"
)

var at = time.Date(2026, 1, 2, 3, 4, 5, 6e6, time.UTC)

const data = `{"run":9223372036854775807,"km":5.20}`

// write writes ada to one partition and her posts to another, and returns the row count of the
// second.
func write(t *testing.T, f *Folder) int {
	t.Helper()
	rows := 0
	for partition, objects := range [][]any{
		{social.User{ID: "U", Username: "ada", CreatedAt: at}},
		{
			social.Post{ID: "P", Author: "U", Text: "Hi", Visibility: social.Public, CreatedAt: at, EditedAt: &at, Tags: []string{"tea", "grape"}},
			social.Post{ID: "Q", Author: "U", Text: "\"Ho\"\n", Visibility: social.Public, CreatedAt: at, Data: data},
		},
	} {
		p := f.Part(partition)
		defer p.Close()
		for _, o := range objects {
			b, err := social.JSON(o)
			if err != nil {
				t.Fatal(err)
			}
			kind := social.TypePost
			if partition == 0 {
				kind = social.TypeUser
			}
			if err := p.Add(kind, b); err != nil {
				t.Fatal(err)
			}
		}
		var err error
		if rows, err = p.Commit(); err != nil {
			t.Fatal(err)
		}
	}
	return rows
}

func open(t *testing.T, dir, format string) *Folder {
	t.Helper()
	f, err := Open(dir, Plan{Cluster: "c", Partitions: 2, Format: format})
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func TestParquetFileHasColumnsOfItsTable(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if rows := write(t, open(t, dir, Parquet)); rows != 4 {
		t.Errorf("%d rows of two posts with two hashtags", rows)
	}
	type post struct {
		ID       string     `parquet:"id"`
		Author   string     `parquet:"author_id"`
		Text     string     `parquet:"text"`
		ReplyTo  *string    `parquet:"reply_to_id"`
		Created  time.Time  `parquet:"created_at,timestamp"`
		EditedAt *time.Time `parquet:"edited_at,timestamp"`
		Data     *string    `parquet:"data"`
	}
	posts, err := parquet.ReadFile[post](filepath.Join(dir, "posts", "part-00001.parquet"))
	if err != nil {
		t.Fatal(err)
	}
	if len(posts) != 2 || posts[0].Author != "U" || posts[0].EditedAt == nil || !posts[0].EditedAt.Equal(at) || posts[0].ReplyTo != nil ||
		posts[1].Text != "\"Ho\"\n" || posts[1].EditedAt != nil || !posts[1].Created.Equal(at) {
		t.Fatalf("%+v", posts)
	}
	if posts[0].Data != nil || posts[1].Data == nil || *posts[1].Data != data {
		t.Errorf("the data of %+v has changed", posts)
	}
}

func TestJSONLineOmitsEmptyColumns(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write(t, open(t, dir, NDJSON))
	b, err := os.ReadFile(filepath.Join(dir, "posts", "part-00001.ndjson"))
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(string(b)), "\n")
	var second map[string]any
	if err := json.Unmarshal([]byte(lines[1]), &second); err != nil {
		t.Fatal(err)
	}
	if _, edited := second["edited_at"]; edited || second["id"] != "Q" || second["text"] != "\"Ho\"\n" {
		t.Errorf("%s", lines[1])
	}
}

func TestExportResumesAndIsNotMixedWithAnother(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	f := open(t, dir, Parquet)
	broken := f.Part(1)
	if err := broken.Add(social.TypeUser, []byte(`{"id":"V","username":"bob"}`)); err != nil {
		t.Fatal(err)
	}
	broken.Close()
	if left, _ := filepath.Glob(filepath.Join(dir, "*", "*part*")); len(left) > 0 || f.Has(1) {
		t.Errorf("a part that broke off has left %q", left)
	}
	write(t, f)
	if f = open(t, dir, Parquet); !f.Has(0) || !f.Has(1) {
		t.Error("the partitions would be written again")
	}
	if _, err := Open(dir, Plan{Cluster: "c", Partitions: 2, Format: Parquet, Since: at}); !errors.Is(err, ErrOther) {
		t.Errorf("another export into the same folder: %v", err)
	}
}

// TestAnalyticsToolsReadFolderDirectly runs the tools that are installed.
func TestAnalyticsToolsReadFolderDirectly(t *testing.T) {
	t.Parallel()
	testenv.RequireFull(t)
	dir := t.TempDir()
	write(t, open(t, dir, Parquet))
	for name, command := range map[string][]string{
		"duckdb": {"duckdb", "-csv", "-noheader", "-c", "SELECT u.username, count(*), max(p.edited_at) FROM 'posts/*.parquet' p JOIN 'users/*.parquet' u ON u.id = p.author_id GROUP BY 1"},
		"pandas": {"python3", "-c", "import pandas; u, p = [pandas.read_parquet(d) for d in ('users', 'posts')]; j = p.merge(u, left_on='author_id', right_on='id'); print(j.username[0], len(j), j.edited_at.max(), sep=',')"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if name == "pandas" && exec.CommandContext(t.Context(), "python3", "-c", "import pandas, pyarrow").Run() != nil {
				t.Skip("pandas and pyarrow are not installed")
			}
			program := testenv.Program(t, command[0])
			c := exec.CommandContext(t.Context(), program, command[1:]...)
			c.Dir, c.Env = dir, append(os.Environ(), "TZ=UTC")
			out, err := c.CombinedOutput()
			if got := strings.Split(strings.TrimSpace(string(out)), ","); err != nil || !slices.Equal(got[:2], []string{"ada", "2"}) || !strings.HasPrefix(got[2], "2026-01-02 03:04:05.006") {
				t.Errorf("%v: %s", err, out)
			}
		})
	}
}
