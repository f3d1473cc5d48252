package accountarchive

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/sheet"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// Import reads an export, Mastodon's archive or a CSV file from r into the authenticated user's account,
// which ref must name. The type of a CSV file (following, blocks, mutes, lists, bookmarks or domains) comes
// from the file or else from kind.
//
// From an export it imports the display name, bio, images and fields; posts with their files, as
// the account's own; marks on posts that exist here; relations to accounts with the same id
// or the same address; and lists. Friends get a friend request as usual, and
// followed accounts of other servers, which are found by their addresses, a follow request.
//
// It fails with Invalid if the file is not an export. A line that cannot be imported is skipped and
// reported. Data imported before a failure is kept.
func (s *Service) Import(ctx context.Context, r io.Reader, who social.Identity, ref, kind string) (social.Imported, error) {
	done, _, err := s.ImportWith(ctx, r, who, ref, kind, func(int, int) {})
	return done, err
}

// ImportWith is Import for a job. It calls progress often, with a total of 0 if that is not known. It also
// returns the rows of a CSV file that were skipped, as a file, or nil.
func (s *Service) ImportWith(ctx context.Context, r io.Reader, who social.Identity, ref, kind string, progress func(done, total int)) (_ social.Imported, failures []byte, _ error) {
	if err := s.Check(ctx, who, ref, kind); err != nil {
		return social.Imported{}, nil, err
	}
	ctx = store.ConfirmReads(ctx, schema.User(who.User).Slot) // it skips what an earlier attempt has imported
	who, err := s.withGeneration(ctx, who)
	if err != nil {
		return social.Imported{}, nil, err
	}
	im := &importer{Service: s, who: who, progress: progress, skips: map[[2]string]int{}, files: map[string]social.Media{}}
	defer func() { _ = im.endFile(errCutOff) }() // in case the import failed or the file is truncated
	im.done.Skipped, im.stepBegan = []social.Skip{}, time.Now()
	im.relations, im.federates = im.newRelations(), s.isFederating(ctx)
	err = im.read(ctx, bufio.NewReader(r), kind)
	if err == nil {
		err = im.flush(ctx)
	}
	if err == nil && im.pause != "" {
		err = s.Posts.ResumeAutoDelete(ctx, who, im.pause)
	}
	failures = im.reportFailures()
	return im.done, failures, err
}

// read imports a file of any format, except for its last batches.
func (im *importer) read(ctx context.Context, raw *bufio.Reader, kind string) error {
	format, file := formatOf(raw), bufio.NewReader(raw)
	if format == "" {
		file = bufio.NewReader(sheet.Normalize(raw))
	}
	switch {
	case format == "" && !isExport(file):
		t, err := readTable(file, kindOf[kind])
		if err != nil {
			return err
		}
		return im.importTable(ctx, t)
	case kind != "":
		return social.InvalidField("type", "is %s, but the file is the export of a whole account; omit type to import all of it", kind)
	case format != "":
		return im.importArchive(ctx, file, format)
	}
	lines := bufio.NewScanner(file)
	lines.Buffer(make([]byte, 0, 64<<10), MaxLine)
	for lines.Scan() {
		im.advance(ctx, im.line, 0)
		im.line++
		if err := im.importLine(ctx, lines.Bytes()); err != nil {
			return err
		}
	}
	switch err := lines.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return social.InvalidField("body", "line %d is longer than %d bytes", im.line+1, MaxLine)
	case err != nil:
		return fmt.Errorf("read export: %w", err)
	}
	return nil
}

// isExport reports whether a file begins like an export.
func isExport(file *bufio.Reader) bool {
	begin, _ := file.Peek(512) // a read error recurs on the next read
	return bytes.HasPrefix(bytes.TrimSpace(begin), []byte("{"))
}

var errNoFile = social.InvalidField("body",
	`must be an export, whose first line is {"type":%q,"version":%d,…}; Mastodon's archive, as zip or tar.gz; or a CSV file with addresses like ada@example.org, URLs or domains`, typeHeader, version)

const (
	// maxDetail is the maximum size in bytes of the reported names of unknown accounts.
	maxDetail = 4 << 10
	// andMore ends a list of names that is longer.
	andMore = ", …"
)

// importer is the state of an import. It collects items of one kind and imports them in batches.
type importer struct {
	*Service
	who      social.Identity
	line     int    // the current one
	lines    int    // of an export so far, without blank ones
	exporter string // the id of the exported account
	origin   string // the domain of its community, if the file names one
	done     social.Imported
	skips    map[[2]string]int // type and reason → index in done.Skipped

	progress  func(done, total int)
	stepBegan time.Time // when the last pause ended
	lookups   int       // of accounts and posts on other servers
	table     *table    // nil unless the file is CSV
	failures  []failure // of table
	federates bool      // the community does

	hadNoMutedWords bool   // before the import added some
	pause           string // of the automatic deletion; "" until the first post

	currentFile *fileImport             // nil if no file is being imported
	files       map[string]social.Media // by id in the export; a rejected file has no local id

	pendingPosts     pending[social.ArchivedPost]
	pendingEdits     pending[social.ArchivedEdit]
	pendingMarks     [len(marks)]pending[markLine]
	relations        []*relation
	pendingMembers   pending[member]
	pendingBookmarks pending[postURL]
	titled           map[string]string // ids of lists by title, for a list of accounts; nil until needed
	alreadyScheduled map[string]bool   // by fingerprint; nil until needed
}

// An import is paced after minStep of work. A step counts for at most maxStep, since a longer one has mostly waited:
// for the upload, or for another server.
const minStep, maxStep = 2 * time.Millisecond, 50 * time.Millisecond

// advance is called between items. It reports the progress, and yields to other clients.
func (im *importer) advance(ctx context.Context, done, total int) {
	im.progress(done, total)
	if took := time.Since(im.stepBegan); took >= minStep && im.Pace != nil {
		im.Pace(ctx, min(took, maxStep))
		im.stepBegan = time.Now()
	}
}

// pending is a batch of items, with their line numbers.
type pending[T any] struct {
	items []T
	lines []int
}

// waiting returns the number of rows of a table that are read, but not imported yet.
func (im *importer) waiting() int {
	n := len(im.pendingMembers.items) + len(im.pendingBookmarks.items)
	for _, r := range im.relations {
		n += len(r.pending.items)
	}
	return n
}

// finishBatch counts the imported items, reports the skipped ones, and empties w.
func finishBatch[T any](im *importer, w *pending[T], kind string, skipped []string, taken *int) {
	for i, reason := range skipped {
		if reason == "" {
			*taken++
		} else {
			detail := ""
			if p, ok := any(w.items[i]).(interface{ name() string }); ok {
				detail = p.name()
			}
			im.skip(kind, reason, detail, w.lines[i])
		}
	}
	w.items, w.lines = w.items[:0], w.lines[:0]
}

// queueLine decodes a line and adds it to w. It reports whether the batch is full.
func queueLine[T, L any](im *importer, w *pending[T], kind string, b []byte, toItem func(L) T) (enough bool) {
	var l L
	if err := json.Unmarshal(b, &l); err != nil {
		im.skip(kind, social.SkipMalformed, "", im.line)
		return false
	}
	return queueItem(im, w, toItem(l))
}

// queueItem adds an item from the current line to w. It reports whether the batch is full.
func queueItem[T any](im *importer, w *pending[T], item T) (enough bool) {
	w.items, w.lines = append(w.items, item), append(w.lines, im.line)
	return len(w.items) == batch
}

func (im *importer) skip(kind, reason, detail string, line int) {
	if im.table != nil {
		im.noteFailure(reason, detail, line)
	}
	i, known := im.skips[[2]string{kind, reason}]
	if !known {
		i = len(im.done.Skipped)
		im.skips[[2]string{kind, reason}] = i
		im.done.Skipped = append(im.done.Skipped, social.Skip{Type: kind, Reason: reason, Line: line, Detail: detail})
	}
	s := &im.done.Skipped[i]
	s.Count++
	if !known || reason != social.SkipNoSuchUser || strings.HasSuffix(s.Detail, andMore) {
		return
	}
	if len(s.Detail) < maxDetail {
		s.Detail += ", " + detail
	} else {
		s.Detail += andMore
	}
}

// importLine handles one line.
func (im *importer) importLine(ctx context.Context, b []byte) error {
	if len(bytes.TrimSpace(b)) == 0 {
		return nil
	}
	if im.lines++; im.lines == 1 {
		var h struct {
			Type    string
			Version int
			User    person
			Domain  string
		}
		_ = json.Unmarshal(b, &h) // only the type and the version must be right
		if im.exporter, im.origin = h.User.ID, h.Domain; h.Type != typeHeader || h.Version != version {
			return errNoFile
		}
		return nil
	}
	if !utf8.Valid(b) {
		im.skip(typeUnknown, social.SkipMalformed, "not UTF-8: save the file in UTF-8", im.line)
		return nil
	}
	var l struct{ Type string }
	if json.Unmarshal(b, &l) != nil {
		im.skip(typeUnknown, social.SkipMalformed, "not a JSON object", im.line)
		return nil
	}
	if l.Type != typeFile {
		if err := im.endFile(errCutOff); err != nil {
			return err
		}
	}
	if l.Type == typeVote || l.Type == typeScheduled { // they may refer to a pending post
		if err := im.flushPosts(ctx); err != nil {
			return err
		}
	}
	return im.importTyped(ctx, l.Type, b)
}

// importTyped handles a line after the first.
func (im *importer) importTyped(ctx context.Context, kind string, b []byte) error {
	switch kind {
	case typeFile:
		return im.file(ctx, b)
	case typeProfile:
		return importOne(ctx, im, kind, b, im.setProfile)
	case typeEmail:
		return importOne(ctx, im, kind, b, im.email)
	case typeScheduled:
		return importOne(ctx, im, kind, b, im.scheduled)
	case typePreferences:
		return importOne(ctx, im, kind, b, im.preferences)
	case typePost:
		if queueLine(im, &im.pendingPosts, typePost, b, func(l postLine) social.ArchivedPost {
			l.Text, l.OriginalText, l.Media = text.Lines(l.Text), text.Lines(l.OriginalText), im.importedMedia(l.Media)
			im.omitIf(len(l.Mentions) > 0, "mentions in posts")
			return l.ArchivedPost
		}) {
			return im.flushPosts(ctx)
		}
	case typeEdit:
		if queueLine(im, &im.pendingEdits, typeEdit, b, func(l editLine) social.ArchivedEdit {
			l.Text = text.Lines(l.Text)
			return l.ArchivedEdit
		}) {
			return im.flushEdits(ctx)
		}
	case string(social.MarkLike), string(social.MarkBookmark), string(social.MarkPin), string(social.MarkThread):
		ofKind := &im.pendingMarks[slices.Index(marks[:], social.MarkKind(kind))]
		if queueLine(im, ofKind, kind, b, func(l markLine) markLine { return l }) {
			return im.flushMarks(ctx)
		}
	case typeDomain:
		return importOne(ctx, im, kind, b, func(ctx context.Context, l domainLine) error { return im.blockDomain(ctx, l.Domain) })
	case typeVote:
		return importOne(ctx, im, kind, b, im.vote)
	case typeDefaults:
		return importOne(ctx, im, kind, b, im.postingDefaults)
	case typeTag:
		return importOne(ctx, im, kind, b, im.followedTag)
	case typeFeaturedTag:
		return importOne(ctx, im, kind, b, im.featuredTag)
	case typeFollowing, typeRequest, typeFriend, typeBlock, typeMute, typeFeatured, typeNote, typeDismissed:
		return im.relate(ctx, kind, b)
	case typeList:
		return importOne(ctx, im, kind, b, im.list)
	case typeFilter:
		return importOne(ctx, im, kind, b, im.filter)
	case typePolicy:
		return importOne(ctx, im, kind, b, im.policy)
	case typeSender:
		return importOne(ctx, im, kind, b, im.acceptedSender)
	case typeMember:
		toMember := func(l memberLine) member { return member{l.List, im.withAddress(l.person)} }
		if queueLine(im, &im.pendingMembers, typeMember, b, toMember) {
			return im.flushMembers(ctx)
		}
	case typeFollower, typeApplicant, typeAsked,
		typeChannel, typeMessage, typeReaction, typeReport, typeAppeal, typeSignUp:
		im.skip(kind, social.SkipNotImportable, "", im.line)
	case typeEnd:
		return importOne(ctx, im, kind, b, im.end)
	default:
		im.skip(typeUnknown, social.SkipUnknown, fmt.Sprintf("%.40q", kind), im.line)
	}
	return nil
}

// importOne decodes a line and applies it. A malformed or rejected line is skipped.
func importOne[L any](ctx context.Context, im *importer, kind string, b []byte, apply func(context.Context, L) error) error {
	var l L
	if json.Unmarshal(b, &l) != nil {
		im.skip(kind, social.SkipMalformed, "", im.line)
		return nil
	}
	err := apply(ctx, l)
	reason, failed := skipReason(err, social.SkipInvalid)
	if reason != "" {
		im.skip(kind, reason, err.Error(), im.line)
	}
	return failed
}

// typeUnknown stands for the type of a line that has none, or one from a later release.
const typeUnknown = "unknown"

func (im *importer) setProfile(ctx context.Context, l profileLine) error {
	im.omitIf(l.Aliases != nil, "aliases")
	im.omitIf(l.MovedTo != "", "move to another account")
	im.omitIf(l.Role.Rank() > 0, "role in the community")
	if l.DisplayName == l.Username {
		l.DisplayName = "" // it follows the username
	}
	_, err := im.Users.Update(ctx, im.who, im.who.User, social.UserPatch{
		Locked: enableOnly(l.Locked), Unsearchable: enableOnly(l.Unsearchable),
		Undiscoverable: enableOnly(l.Undiscoverable), Unindexed: enableOnly(l.Unindexed), PrivateFollows: enableOnly(l.PrivateFollows), Bot: enableOnly(l.Bot),
	})
	var data *social.Data // an archive without any, such as one of Mastodon, leaves the account's
	if l.Data != "" {
		data = &l.Data
	}
	if err == nil { // apart from the above, so that a bio that is refused does not leave the account open
		_, err = im.Users.Update(ctx, im.who, im.who.User, social.UserPatch{
			DisplayName: &l.DisplayName, Bio: &l.Bio, Avatar: externalURL(l.Avatar), Header: externalURL(l.Header), Fields: cmp.Or(l.Fields, &[]social.ProfileField{}),
			Data: data,
		})
	}
	if err == nil && len(l.MutedWords) > 0 {
		err = im.muteWords(ctx, l.MutedWords)
	}
	if social.KindOf(err) == social.Invalid {
		im.skip(typeProfile, social.SkipInvalid, err.Error(), im.line)
		return nil
	}
	if im.done.Profile = err == nil; err != nil {
		return err
	}
	return im.pictures(ctx, l.User)
}

// muteWords adds to the words that the account mutes.
func (im *importer) muteWords(ctx context.Context, more []string) error {
	words, err := im.Users.MutedWords(ctx, im.who, im.who.User)
	if err != nil {
		return err
	}
	im.hadNoMutedWords = len(words) == 0
	more = slices.DeleteFunc(more, func(w string) bool { return slices.Contains(words, w) })
	return im.Users.MuteWords(ctx, im.who, im.who.User, append(words, more...))
}

// enableOnly returns a patch value for a protection that the exported account had. An import never
// disables one.
func enableOnly(on bool) *bool {
	if on {
		return &on
	}
	return nil
}

// externalURL returns the URL of an image unless it was uploaded to the exporting cluster.
func externalURL(picture string) *string {
	if social.MediaOf(picture) != "" {
		return nil
	}
	return &picture
}

func (im *importer) flush(ctx context.Context) error {
	if err := im.flushEdits(ctx); err != nil {
		return err
	}
	if err := im.flushMarks(ctx); err != nil {
		return err
	}
	for _, r := range im.relations {
		if err := im.flushPeople(ctx, r); err != nil {
			return err
		}
	}
	if err := im.flushBookmarks(ctx); err != nil {
		return err
	}
	return im.flushMembers(ctx)
}

func (im *importer) flushPosts(ctx context.Context) error {
	if len(im.pendingPosts.items) > 0 {
		im.pause = cmp.Or(im.pause, social.NewID(0, im.Now()))
		if err := im.Posts.PauseAutoDelete(ctx, im.who, im.pause); err != nil {
			return err
		}
	}
	results, err := im.Posts.Import(ctx, im.who, im.pendingPosts.items)
	skipped := make([]string, len(results))
	for i, r := range results {
		skipped[i] = r.Skipped
		for _, part := range r.Lost {
			im.skip(part.Type, part.Reason, part.Detail, im.pendingPosts.lines[i])
		}
	}
	finishBatch(im, &im.pendingPosts, typePost, skipped, &im.done.Posts)
	return err
}

func (im *importer) vote(ctx context.Context, l voteLine) error {
	err := im.onPost(ctx, l.Post, l.URI, func(id string) error {
		return im.Posts.ImportVote(ctx, im.who, social.ArchivedVote{Post: id, Choices: l.Choices})
	})
	reason, failed := skipReason(err, social.SkipNoSuchPost)
	if reason != "" {
		im.skip(typeVote, reason, err.Error(), im.line)
	} else if err == nil {
		im.done.Votes++
	}
	return failed
}

// flushEdits imports edits after the posts that they belong to.
func (im *importer) flushEdits(ctx context.Context) error {
	if err := im.flushPosts(ctx); err != nil {
		return err
	}
	skipped, err := im.Posts.ImportEdits(ctx, im.who, im.pendingEdits.items)
	finishBatch(im, &im.pendingEdits, typeEdit, skipped, &im.done.Edits)
	return err
}
