package accountarchive_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

func TestAnImportSaysWhatItDidNotBring(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ann, bob, mia := w.signUp("ann"), w.signUp("bob"), w.signUp("mia")
	w.post(ann, social.NewPost{Text: "psst @bob", Visibility: social.Direct})
	w.schedule(ann, social.NewPost{Text: "its queue is no loss"}, time.Hour)
	w.must(w.graph.Block(t.Context(), ann, ann.User, bob.User))
	w.set(schema.User(bob.User), schema.Flag(schema.FieldSuspended, true))
	w.set(schema.Credential(ann.User), schema.Text(schema.FieldEmail, "ann@example.org"), schema.Text(schema.FieldFactor, "a secret"))
	file := w.export(ann)

	done := w.importFile(mia, file)
	if got := strings.Join(done.Omitted, ", "); got != "mentions in posts, second factor, log-ins, any notifications and read markers, any relations to suspended accounts" ||
		!done.Complete || skipped(done, "recipients", social.SkipNotImportable) != 1 || !strings.Contains(fmt.Sprint(done.Skipped), "ann@example.org") {
		t.Errorf("the import reports %+v", done)
	}
	if now, err := w.users.Security(t.Context(), mia, mia.User); err != nil || now != (social.Security{}) {
		t.Errorf("without its password, the account got %+v, %v", now, err)
	}
	for _, line := range strings.Split(strings.TrimSpace(file), "\n")[1:] {
		if w.importFile(mia, strings.Replace(file, line, "", 1)).Complete {
			t.Errorf("the file is complete without %s", line)
		}
	}
}

func TestAnArchiveOfAnEarlierReleaseIsImportedWithAWarning(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	done := w.importFile(w.signUp("ann"), header+
		`{"type":"post","id":"01ARZ3NDEKTSV4RRFFQ69G5FAV","text":"b","visibility":"public","edited_at":"2020-01-01T00:00:00Z","original_text":"a"}
{"type":"edit","post":"01ARZ3NDEKTSV4RRFFQ69G5FAV","at":"2020-01-01T00:00:00Z","text":"b"}
{"type":"end","lines":3}`)
	if !done.Complete || done.Posts != 1 || done.Edits != 1 || !strings.Contains(fmt.Sprint(done.Omitted), "earlier release") {
		t.Errorf("the import reports %+v", done)
	}
}

func TestVersionsAndMediaThatCannotBeImportedAreReported(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	edit := func(rest string) string {
		return `{"type":"edit","post":"01ARZ3NDEKTSV4RRFFQ69G5FAV","at":"2020-01-01T00:00:00Z","text":"b",` + rest + "}\n"
	}
	done := w.importFile(w.signUp("ann"), header+`{"type":"post","id":"01ARZ3NDEKTSV4RRFFQ69G5FAV","text":"b","visibility":"public","media":[{"id":"x"}]}`+"\n"+
		edit(`"replaced":{"content_warning":"`+strings.Repeat("x", social.MaxText+1)+`"}`)+edit(`"replaced":{"poll":{}}`)+
		edit(`"post":"01ARZ3NDEKTSV4RRFFQ69G5FAA"`)+edit(`"replaced":{"media":[-1,7]}`)+edit(`"replaced":{}`))
	if got := fmt.Sprint(done.Edits, skipped(done, "edit", social.SkipInvalid), skipped(done, "edit", social.SkipNoSuchPost),
		skipped(done, "edit", social.SkipRepeated), skipped(done, "media", social.SkipMalformed)); got != "1 2 1 1 1" {
		t.Errorf("the import reports %+v", done)
	}
}
