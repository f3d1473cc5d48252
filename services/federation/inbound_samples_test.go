package federation_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/federation/activitypub"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
	"grapevine/testnet/testenv"
)

// inboundIgnored has the samples that have no effect, by the reason. All others must have one.
var inboundIgnored = map[string][]string{
	"other servers cannot close reports": {"lemmy/activities/community/resolve_report_page"},
	"there are no dislikes": {
		"friendica/activities/dislike_page", "friendica/activities/undo_dislike_page", "lemmy/activities/voting/dislike_page",
	},
	"a group's moderators cannot act for it or for its members": {
		"lemmy/activities/community/add_featured_post", "lemmy/activities/community/remove_featured_post", "lemmy/activities/community/add_mod",
		"lemmy/activities/community/remove_mod", "lemmy/activities/community/lock_note", "lemmy/activities/community/lock_page",
		"lemmy/activities/community/undo_lock_note", "lemmy/activities/community/undo_lock_page", "lemmy/activities/community/update_community",
		"lemmy/activities/community/warn", "lemmy/activities/deletion/remove_note", "lemmy/activities/deletion/undo_remove_note",
	},
	"a post that names no recipients is not shown to anyone": {"discourse/objects/page"},
	"a deletion is final": {
		"lemmy/activities/deletion/undo_delete_page", "lemmy/activities/deletion/undo_delete_private_message",
	},
	"only an account's own posts are read from its collections": {
		"lemmy/collections/group_featured_posts", "lemmy/collections/group_outbox", "lemmy/collections/group_followers", "lemmy/collections/group_moderators",
		"lemmy/collections/person_outbox",
	},
}

// The samples are those in crates/apub/apub/assets of Lemmy's repository, at 439734dd6. With -v, the test
// prints what a reader sees of each.
func TestDocumentsOfOtherSoftwareAreUnderstoodOrIgnoredForAReason(t *testing.T) {
	dir := testenv.Data(t, "activitypub-samples")
	inboundCases(t, scattered, func(w *inboundWorld) {
		reasons, counts := map[string]string{}, map[string]int{}
		for reason, names := range inboundIgnored {
			for _, name := range names {
				reasons[name+".json"] = reason
			}
		}
		w.Succeeds(fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			s := w.newSample(mustValue(os.ReadFile(dir + "/" + name)))
			before, after := s.apply()
			outcome := cmp.Or(reasons[name], "understood")
			w.T.Logf("%s: %s\n%s", name, outcome, strings.ReplaceAll(after, s.prefix, ""))
			if (before == after) != (reasons[name] != "") {
				w.T.Errorf("%s: want %q, but it changes %q to %q", name, outcome, before, after)
			}
			counts[outcome]++
			delete(reasons, name)
			return nil
		}))
		w.Equal("map[]", reasons)
		w.T.Log(counts)
	})
}

// inboundSample is a document, with mock servers for its hosts.
type inboundSample struct {
	*inboundWorld
	prefix   string // of its hosts, which keeps the samples apart
	doc      inboundDoc
	servers  map[string]*fediverse.Server
	accounts map[string]*fediverse.Account
	post     string // the id of the member's post that it refers to, if any
}

var (
	inboundOrigin = regexp.MustCompile(`([^\\]")https?://([\w.-]+)`) // not within HTML
	inboundDate   = regexp.MustCompile(`"20\d\d-\d\d-\d\dT`)
)

// newSample moves a document to hosts of its own, with HTTPS, which samples from test installations lack.
// It also moves it 28 years back, since virtual time begins in 2000.
func (w *inboundWorld) newSample(file []byte) *inboundSample {
	w.hosts++
	s := &inboundSample{inboundWorld: w, prefix: fmt.Sprintf("s%d.", w.hosts), servers: map[string]*fediverse.Server{}, accounts: map[string]*fediverse.Account{}}
	w.Succeeds(json.Unmarshal(file, &s.doc))
	s.rewrite(func(text string) string {
		text = inboundDate.ReplaceAllStringFunc(text, func(date string) string {
			return fmt.Sprint(`"`, mustValue(strconv.Atoi(date[1:5]))-28, date[5:])
		})
		return inboundOrigin.ReplaceAllStringFunc(text, func(origin string) string {
			if parts := inboundOrigin.FindStringSubmatch(origin); parts[2] != "www.w3.org" {
				return parts[1] + "https://" + s.prefix + strings.ReplaceAll(parts[2], "_", "-")
			}
			return origin
		})
	})
	return s
}

func (s *inboundSample) rewrite(change func(string) string) {
	text := change(string(fediverse.JSON(s.doc)))
	s.doc = nil
	s.Succeeds(json.Unmarshal([]byte(text), &s.doc))
}

func (s *inboundSample) replace(uri, with string) {
	s.rewrite(func(text string) string { return strings.ReplaceAll(text, `"`+uri+`"`, `"`+with+`"`) })
}

func (s *inboundSample) parsed() *activitypub.Object {
	return mustValue(activitypub.Parse(fediverse.JSON(s.doc)))
}

func (s *inboundSample) server(uri string) *fediverse.Server {
	host := activitypub.Host(uri)
	if s.servers[host] == nil {
		s.servers[host] = s.fedi.NewServer(host)
	}
	return s.servers[host]
}

// account returns a stored account with a URI, whose key the test has.
func (s *inboundSample) account(uri string) *fediverse.Account {
	if s.accounts[uri] == nil {
		a := s.server(uri).NewAccount(fmt.Sprint("user", len(s.accounts)))
		a.URI, a.KeyID = uri, uri+"#main-key"
		a.Actor = inboundWith(a.Actor, "id", uri, "publicKey", inboundWith(a.Actor["publicKey"].(inboundDoc), "id", a.KeyID, "owner", uri))
		inboundFinger(a, a.Address, a.Address, uri)
		s.serve(a.Actor)
		s.send(a, a.Activity("Update", a.Actor))
		s.accounts[uri] = a
	}
	return s.accounts[uri]
}

func (s *inboundSample) serve(d inboundDoc) {
	uri := d["id"].(string)
	if host := activitypub.Host(uri); !strings.HasPrefix(uri, "https://"+host+"/") {
		uri = strings.Replace(uri, host, host+"/", 1)
	}
	s.server(uri).Handle(uri, fediverse.Content(activitypub.MediaType, fediverse.JSON(d)))
}

// earlier stores a placeholder for a post, by the account if that is on its server.
func (s *inboundSample) earlier(a *fediverse.Account, uri string) {
	if !activitypub.SameOrigin(uri, a.URI) {
		a = s.account(s.server(uri).NewID())
	}
	s.create(a, inboundWith(a.Note("placeholder"), "id", uri, "published", "1980-01-01T00:00:00Z"))
}

// apply prepares what the sample refers to, delivers it as its kind is delivered, and returns what ada sees
// before and after.
func (s *inboundSample) apply() (before, after string) {
	o := s.parsed()
	var deliver func()
	switch {
	case o.IsActor():
		s.serve(s.doc)
		s.search(o.ID)
		u, err := s.ada.Account(s.ctx, social.RemoteID(o.ID))
		s.Succeeds(err)
		s.Equal(o.ID+" true", o.ID, len(o.Keys) == 1 && u.Origin.URI == o.ID)
		return "", fmt.Sprintf("%s | %s | %s | %v", u.Username, u.DisplayName, u.Bio, u.Fields)
	case o.IsCollection():
		owner := s.server(o.ID).NewID()
		if len(o.Items) > 0 && o.Items[0].Author != "" && strings.HasPrefix(o.ID, o.Items[0].Author+"/") {
			owner = o.Items[0].Author
		}
		a := s.account(owner)
		s.serve(s.doc)
		s.send(a, a.Activity("Update", inboundWith(a.Actor, "outbox", o.ID, "featured", o.ID)))
		deliver = func() { s.search(owner); s.rest() }
	case o.Is("Tombstone"):
		a := s.account(s.server(o.ID).NewID())
		s.earlier(a, o.ID)
		s.serve(s.doc)
		deliver = func() { s.send(a, a.Activity("Update", o.ID)) }
	case o.IsPost():
		s.doc = s.account(o.Author).Activity("Create", s.doc)
		fallthrough
	default:
		a := s.account(s.parsed().Actor)
		s.prepare(a, s.parsed())
		deliver = func() { s.send(a, s.doc) }
	}
	before = s.seen()
	deliver()
	return before, s.seen()
}

// prepare makes ada the target of an activity, or creates the post that it is about.
func (s *inboundSample) prepare(a *fediverse.Account, activity *activitypub.Object) {
	switch o := activity.Object; activity.Type {
	case "Follow":
		s.replace(o.ID, s.adaURI)
	case "Block":
		s.replace(o.ID, s.adaURI)
		s.send(a, a.Activity("Follow", s.adaURI))
	case "Like", "Dislike", "Flag":
		id, uri := s.write(client.NewPost{Text: "mine"})
		s.post = id
		s.replace(o.ID, uri)
	case "Accept":
		if follow := s.askToFollow(a); o.Actor == "" {
			s.replace(o.ID, follow)
		} else {
			s.replace(o.Actor, s.adaURI)
		}
	case "Undo":
		s.prepare(a, o)
		s.send(a, s.doc["object"].(inboundDoc))
	case "Create":
		if len(o.To) > 0 && !slices.Contains(slices.Concat(o.To, o.CC), activitypub.Public) {
			s.replace(o.To[0], s.adaURI)
		}
	case "Announce":
		if o.Object == nil {
			s.earlier(a, o.ID)
			return
		}
		s.prepare(s.account(o.Actor), o)
		s.serve(s.doc["object"].(inboundDoc)["object"].(inboundDoc))
	case "Update", "Delete", "Add", "Remove", "Lock", "Warn":
		if o.ID != a.URI && !o.IsActor() {
			s.earlier(a, o.ID)
		}
	}
}

var inboundMarkup = regexp.MustCompile(`</?\w+( [^>]*)?>|&#?\w+;|\n\n\n`)

// seen describes the accounts of the sample, their posts, and their effects on ada.
func (s *inboundSample) seen() string {
	var lines []string
	for uri, a := range s.accounts {
		id := social.RemoteID(uri)
		if _, err := s.ada.Account(s.ctx, id); err != nil {
			lines = append(lines, "deleted")
			continue
		}
		if r := s.relation(a); r.Following || r.FollowedBy {
			lines = append(lines, fmt.Sprint("followed ", r.Following, ", follows ", r.FollowedBy))
		}
		if s.parsed().Object.Is("Block") { // only a follow shows that it has ended
			s.send(a, a.Activity("Follow", s.adaURI))
			lines = append(lines, fmt.Sprint("may follow ", s.relation(a).FollowedBy))
		}
		for _, p := range mustValue(s.ada.UserPosts(s.ctx, id, firstPage)).Items {
			if p.RepostOf == "" && (p.Text == "" || inboundMarkup.MatchString(p.Text)) {
				s.T.Errorf("%s has the text %q", p.Origin.URI, p.Text)
			}
			lines = append(lines, fmt.Sprintf("[%s %s %s, %d files, pinned %t, repost %t, warning %q] %s",
				p.CreatedAt.Format(time.DateOnly), p.Visibility, p.Language, len(p.Media), p.Pinned, p.RepostOf != "", p.ContentWarning, p.Text))
		}
	}
	if s.post != "" {
		lines = append(lines, fmt.Sprint("likes ", s.view(s.post).Counts.Likes))
		for _, r := range mustValue(s.Operator().Reports(s.ctx, "open", firstPage)).Items {
			if r.Post == s.post && r.Comment != "" {
				lines = append(lines, "reported: "+r.Comment)
			}
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}
