package accountarchive_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// scannedRows counts the rows that scans of all partitions return.
type scannedRows struct {
	store.Rows
	hasIndexes bool
	count      int
	afterScan  func() // may be nil
}

func (s *scannedRows) UsesIndexes() bool { return s.hasIndexes }

func (s *scannedRows) ScanIndex(ctx context.Context, r store.IndexRange) ([]store.Entry, store.Coverage, error) {
	entries, coverage, err := s.Rows.ScanIndex(ctx, r)
	s.count += len(entries)
	if s.afterScan != nil {
		s.afterScan()
	}
	return entries, coverage, err
}

func (w *world) write(ms ...store.Mutation) {
	w.t.Helper()
	_, err := w.rows.Write(w.t.Context(), store.Write{Mutations: ms})
	w.must(err)
}

// complain files a report with the rows that every release has written.
func (w *world) complain(by, about social.Identity) social.Report {
	w.at = w.at.Add(time.Second)
	slot, _ := social.SlotOf(about.User)
	r := social.Report{ID: social.NewID(slot, w.at), Kind: social.ReportComplaint, Reporter: by.User, User: about.User}
	w.write(schema.FileReport(r)...)
	return r
}

func TestAnExportFindsAllOwnReportsAndReadsFewOthersOnceThereAreIndexes(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ann, bob, cyd := w.signUp("ann"), w.signUp("bob"), w.signUp("cyd")
	const own, others = 210, 1050
	for range own {
		w.complain(ann, bob)
		for range others / own {
			w.complain(cyd, bob)
		}
	}
	for _, hasIndexes := range []bool{false, true} {
		rows := &scannedRows{Rows: w.rows, hasIndexes: hasIndexes}
		w.Rows = rows
		if n := strings.Count(w.export(ann), `{"type":"report"`); n != own || hasIndexes && rows.count >= others {
			t.Errorf("with indexes %v: %d reports, from %d rows", hasIndexes, n, rows.count)
		}
	}
}

func TestAReportThatIsResolvedOrReopenedDuringAnExportIsInItOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ann := w.signUp("ann")
	r := w.complain(ann, w.signUp("bob"))
	move := func(from, to string) {
		w.write(store.Mutation{Key: schema.Report(from, r.ID), Op: store.Remove},
			store.Mutation{Key: schema.Report(to, r.ID), Op: store.Put, Value: schema.Document(r)})
	}
	open, resolved := social.ReportOpen, social.ReportResolved
	for when := 1; when <= 3; when++ {
		for _, states := range [][2]string{{open, resolved}, {resolved, open}} {
			scans := 0
			w.Rows = &scannedRows{Rows: w.rows, hasIndexes: true, afterScan: func() {
				if scans++; scans == when {
					move(states[0], states[1])
				}
			}}
			if n := strings.Count(w.export(ann), r.ID); n != 1 {
				t.Errorf("a report that becomes %s after scan %d is exported %d times", states[1], when, n)
			}
		}
	}
}

func TestAnExportLacksTheModeratorsReasonsThatAnEarlierReleaseStoredAsTheReporters(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ann, bob := w.signUp("ann"), w.signUp("bob")
	slot, _ := social.SlotOf(bob.User)
	r := social.Report{
		ID: social.NewID(slot, w.at), Kind: social.ReportComplaint, Reporter: ann.User, User: bob.User,
		Reason: "SECRET second", Comment: "SECRET first\n\nmy words",
	}
	w.write(store.Mutation{Key: schema.Report(social.ReportResolved, r.ID), Op: store.Put, Value: schema.Document(r)})
	for _, reason := range []string{"SECRET first", "SECRET second"} {
		w.at = w.at.Add(time.Second)
		w.write(schema.PutAction(social.Action{
			ID: social.NewID(slot, w.at), Action: social.ActClassify, User: bob.User, Report: r.ID, Reason: reason,
		}))
	}
	if file := w.export(ann); !strings.Contains(file, `"comment":"my words"`) || strings.Contains(file, "SECRET") {
		t.Errorf("the export is %s", file)
	}
}

func TestAnExportHasTheReasonForSigningUpButNotWhyThatWasHeld(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ann := w.signUp("ann")
	w.write(schema.FileReport(social.Report{
		ID: ann.User, Kind: social.ReportSignUp, User: ann.User, Reason: "I grow wine", Summary: "a banned network",
	})...)
	if file := w.export(ann); !strings.Contains(file, `"reason":"I grow wine"`) || strings.Contains(file, "banned") {
		t.Errorf("the export is %s", file)
	}
}
