package accountarchive_test

import (
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"grapevine/services/social"
)

const follows = "Account address,Show boosts,Notify on new posts,Languages\n" +
	"Bob@example.social,true,false,\ncyd@example.social,false,false,\"en, de\"\ngone@example.social,true,true,\n"

func utf16le(text string, mark ...byte) string {
	b := mark
	for _, c := range utf16.Encode([]rune(text)) {
		b = binary.LittleEndian.AppendUint16(b, c)
	}
	return string(b)
}

// saved returns a text as editors and spreadsheets save it.
func saved(text string) map[string]string {
	return map[string]string{
		"as it was": text, "with a mark": "\ufeff" + text, "with a mark and CRLF": "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"),
		"with CR": strings.ReplaceAll(text, "\n", "\r"), "in UTF-16": utf16le(text, 0xff, 0xfe), "in UTF-16 unmarked": utf16le(text),
		"with blank lines": "\n" + strings.ReplaceAll(text, "\n", "\n \n"), "without a last line end": strings.TrimSuffix(text, "\n"),
	}
}

func TestAnArchiveSavedByAnEditorIsImported(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ann := w.signUp("ann")
	w.post(ann, social.NewPost{Text: "grün 🍇"})
	for how, file := range saved(w.export(ann)) {
		me := w.signUp(strings.ReplaceAll(strings.ToLower(strings.ReplaceAll(how, "-", "")), " ", "_"))
		if done := w.importFile(me, file); !done.Complete || done.Posts != 1 || len(done.Skipped) > 0 || w.shown(me, me)[0].Text != "grün 🍇" {
			t.Errorf("%s: %+v", how, done)
		}
	}
}

func TestCSVImportFollowsLocalAccountsAndReportsTheRest(t *testing.T) {
	t.Parallel()
	files := saved(follows)
	files["with semicolons"] = strings.ReplaceAll(strings.ReplaceAll(follows, ",", ";"), "en; de", "en, de")
	files["with tabs"] = strings.ReplaceAll(strings.ReplaceAll(follows, ",", "\t"), "en\t de", "en, de")
	files["with its separator named"] = "sep=;\r\n" + files["with semicolons"]
	files["with a title"] = "Whom I follow,,,\n,,,\n" + follows
	files["with other columns"] = "No,ACCOUNT ADDRESS ,Show boosts\n1, bob@example.social ,x\n2,\"@cyd@example.social\",\n3,gone@example.social\n,,\n"
	for how, file := range files {
		w := newWorld(t)
		ann, bob, cyd := w.signUp("ann"), w.signUp("bob"), w.signUp("cyd")
		done := w.importFile(ann, file)
		following, err := w.graph.Following(t.Context(), social.Identity{}, ann.User, social.PageRequest{Limit: 9})
		if err != nil || len(following.Items) != 2 || !slices.ContainsFunc(following.Items, func(u social.User) bool { return u.ID == bob.User }) ||
			!slices.ContainsFunc(following.Items, func(u social.User) bool { return u.ID == cyd.User }) {
			t.Errorf("%s: follows %+v, %v", how, following.Items, err)
		}
		if done.Following != 2 || !done.Complete || len(done.Skipped) != 1 || done.Skipped[0].Reason != social.SkipNoSuchUser || done.Skipped[0].Detail != "gone@example.social" {
			t.Errorf("%s: %+v", how, done)
		}
	}
}

func TestMutesBlocksAndListsOfMastodonAreImported(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ann := w.signUp("ann")
	w.signUp("bob")
	w.signUp("cyd")
	take := func(kind, file string) social.Imported {
		t.Helper()
		done, err := w.Import(t.Context(), strings.NewReader(file), ann, ann.User, kind)
		w.must(err)
		return done
	}
	if done := take("", "Account address,Hide notifications\nbob@example.social,true\n"); done.Mutes != 1 || len(done.Skipped) > 0 {
		t.Errorf("mutes: %+v", done)
	}
	if done := take("following", "bob\n@cyd\n"); done.Following != 2 || len(done.Skipped) > 0 {
		t.Errorf("names alone: %+v", done)
	}
	const lists = "Friends,bob@example.social\n\"Work, old\",cyd@example.social\nFriends,cyd@example.social\nFriends,a@x.org\nFriends,b@x.org\n"
	for _, made := range []int{2, 0} {
		done := take("", lists)
		if done.Lists != made || done.Members != 3 || len(done.Skipped) != 1 || done.Skipped[0].Detail != "a@x.org, b@x.org" || done.Skipped[0].Line != 4 {
			t.Errorf("lists: %+v", done)
		}
	}
	if done := take("", strings.ReplaceAll("\"Work, old\",cyd@example.social\n", "\",", "\";")); done.Lists != 0 || done.Members != 1 {
		t.Errorf("lists with semicolons: %+v", done)
	}
	if done := take("lists", "Tea;bob@example.social\nWork, new;cyd@example.social\n"); done.Lists != 2 || done.Members != 2 {
		t.Errorf("lists with semicolons, and a comma in a title: %+v", done)
	}
	if done := take("blocks", "cyd@example.social\nno address\n"); done.Blocks != 1 || skipped(done, "block", social.SkipMalformed) != 1 {
		t.Errorf("blocks: %+v", done)
	}
}

func TestAFileThatDisagreesWithItsTypeIsRefused(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ann := w.signUp("ann")
	w.signUp("bob")
	const mutes = "Account address,Hide notifications\nbob@example.social,true\n"
	for _, c := range []struct{ file, kind, says string }{
		{follows, "blocks", "is blocks, but the file has the columns of following"},
		{strings.ToUpper(strings.ReplaceAll(follows, ",", ";")), "mutes", "columns of following"},
		{follows, "lists", "columns of following"},
		{mutes, "following", "columns of mutes"},
		{mutes, "blocks", "columns of mutes"},
		{"Friends,bob@example.social\n", "blocks", "columns of lists"},
		{"List name,Account address\nFriends,bob@example.social\n", "mutes", "columns of lists"},
		{"Account address,Show boosts,Hide notifications\nbob@example.social,true,true\n", "", "both following and mutes"},
		{"#domain,#severity\nexample.social,bob\n", "blocks", "columns of domains"},
		{w.export(ann), "blocks", "export of a whole account"},
	} {
		done, err := w.Import(t.Context(), strings.NewReader(c.file), ann, ann.User, c.kind)
		if social.KindOf(err) != social.Invalid || !strings.Contains(err.Error(), c.says) || done.Blocks+done.Mutes+done.Following+done.Lists > 0 {
			t.Errorf("%.40q as %q: %+v, %v, want a refusal with %q", c.file, c.kind, done, err, c.says)
		}
	}
	for file, kind := range map[string]string{follows: "following", mutes: "mutes", "1,bob@example.social\n": "blocks"} {
		if _, err := w.Import(t.Context(), strings.NewReader(file), ann, ann.User, kind); err != nil {
			t.Errorf("%.40q as %q: %v", file, kind, err)
		}
	}
}

func TestAmbiguousCSVRequiresAType(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ann := w.signUp("ann")
	for _, c := range []struct{ file, kind, field string }{
		{"bob@example.social\n", "", "type"}, {"Account address\nbob@example.social\n", "", "type"}, {"bob@example.social\n", "friends", "type"},
		{"a text\nof two lines\n", "", "body"}, {"sep=\"\nx", "", "body"}, {strings.Repeat("bob@example.social\n", 300_000), "blocks", "body"},
	} {
		_, err := w.Import(t.Context(), strings.NewReader(c.file), ann, ann.User, c.kind)
		var e *social.Error
		if !errors.As(err, &e) || e.Kind != social.Invalid || e.Field != c.field {
			t.Errorf("%.40q as %q: %v, want Invalid %s", c.file, c.kind, err, c.field)
		}
	}
}
