package accountarchive_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"grapevine/services/social"
)

// relation returns the relation between two accounts as JSON, without the members that are false.
func (w *world) relation(who, whom social.Identity) string {
	w.t.Helper()
	r, err := w.graph.Relation(w.t.Context(), who, who.User, whom.User)
	w.must(err)
	b, err := social.JSON(r)
	w.must(err)
	members := strings.Split(strings.ReplaceAll(strings.Trim(string(b), "{}\n"), `"`, ""), ",")
	return strings.Join(slices.DeleteFunc(members, func(m string) bool { return strings.HasSuffix(m, ":false") }), ",")
}

// The columns are all that Mastodon exports, and one that it does not.
func TestEveryCSVColumnHasAnEffectOrIsNamed(t *testing.T) {
	t.Parallel()
	for column, values := range map[string][2]string{
		"Account address": {"bob@example.social", "cyd@example.social"}, "Show boosts": {"true", "false"}, "Notify on new posts": {"true", "false"},
		"Languages": {"en", "de"}, "Hide notifications": {"true", "false"}, "List name": {"Work", "Tea"},
		"#domain": {"a.example", "b.example"}, "#uri": {"https://a.example/1", "https://a.example/2"}, "Added on": {"Monday", "Friday"},
	} {
		var results [2]string
		named := true
		for i, value := range values {
			w := newWorld(t)
			ann, bob := w.signUp("ann"), w.signUp("bob")
			file := column + ",Account address\n" + value + ",bob@example.social\n"
			kind := cmp.Or(map[string]string{"Hide notifications": "mutes", "List name": "lists"}[column], "following")
			done, err := w.Import(t.Context(), strings.NewReader(file), ann, ann.User, kind)
			named = named && (err != nil && strings.Contains(err.Error(), column) || slices.Contains(done.SkippedColumns, column))
			lists, err := w.lists.List(t.Context(), ann, social.PageRequest{})
			w.must(err)
			results[i] = w.relation(ann, bob)
			for _, l := range lists.Items {
				results[i] += l.Title
			}
		}
		if !named && results[0] == results[1] {
			t.Errorf("%s is ignored: both values give %q", column, results[0])
		}
	}
}

func TestOptionsAreReadFromCSVAsPeopleSaveIt(t *testing.T) {
	t.Parallel()
	const file = "Account address,Show boosts,Notify on new posts,Languages\nbob@example.social,false,true,\"en, de\"\n"
	files := saved(file)
	files["by a spreadsheet"] = "Account address;Show boosts;Notify on new posts;Languages\nbob@example.social;FALSCH;WAHR;en, de\n"
	files["without quotes"] = strings.ReplaceAll(file, `"`, "")
	files["in another order"] = "languages\tNOTIFY ON NEW POSTS\tAccount address\tShow  boosts\t\nEN de\tYes\tbob\t0\t\n"
	for how, file := range files {
		w := newWorld(t)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		done, err := w.Import(t.Context(), strings.NewReader(file), ann, ann.User, "following")
		if got := w.relation(ann, bob); err != nil || len(done.Skipped)+len(done.SkippedColumns) > 0 || got != "following:true,notify:true,hide_reposts:true,languages:[en,de]" {
			t.Errorf("%s: %s, %+v, %v", how, got, done, err)
		}
	}
}

func TestCSVCellsThatCannotBeReadAreReported(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ann, bob := w.signUp("ann"), w.signUp("bob")
	for _, column := range []string{"Show boosts", "Languages", "Hide notifications"} {
		done := w.importFile(ann, "Account address,"+column+"\nbob@example.social,sometimes\n")
		if len(done.Skipped) != 1 || done.Skipped[0].Line != 2 || !strings.HasPrefix(done.Skipped[0].Detail, column+" must be") || w.relation(ann, bob) != "" {
			t.Errorf("%s: %+v", column, done)
		}
	}
	const headerless = "bob@example.social,true,false,\n"
	if _, err := w.Import(t.Context(), strings.NewReader(headerless), ann, ann.User, ""); social.KindOf(err) != social.Invalid {
		t.Errorf("without a header and a type: %v", err)
	}
	done, err := w.Import(t.Context(), strings.NewReader(headerless), ann, ann.User, "following")
	if err != nil || done.Following != 1 || !slices.Equal(done.SkippedColumns, []string{"column 2", "column 3"}) {
		t.Errorf("without a header: %+v, %v", done, err)
	}
}

func TestNoRowOfUsernamesIsLostWithoutAWord(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]string{
		"cyd,true,false,\"en\nbob,true,false,\ndan,true,false,de\"\n": "in line 1 that is not closed",
		"Account address,Languages\ncyd,\"en\nbob,\ndan,de\"\n":       "in line 2 that is not closed",
		"\"Account\naddress\",Show boosts\nbob,true\n":                "1 [] <nil>",
		"nobody here\nbob\n":                  "1 [nobody here] <nil>",
		"cyd\ndan\nAccount address\nbob\n":    "1 [cyd dan] <nil>",
		strings.Repeat("a b\n", 13) + "bob\n": "a b (+3)] <nil>",
		"cyd,bob\ndan,eve\n":                  "both column 1 and column 2",
		"1,bob,true\n":                        "1 [] <nil>",
		"bob,\"x\ncyd\ndan\"\neve\n":          "in line 1 that is not closed",
		"\"cyd\ndan\"\nbob\n":                 "in line 1 that is not closed",
		"\"cyd\ndan\"\n":                      "in line 1 that is not closed",
	} {
		w := newWorld(t)
		ann, _ := w.signUp("ann"), w.signUp("bob")
		done, err := w.Import(t.Context(), strings.NewReader(file), ann, ann.User, "following")
		if got := fmt.Sprint(done.Following, done.Titles, err); !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", file, got, want)
		}
	}
}
