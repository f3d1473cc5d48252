package front_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"time"

	"grapevine/node/config"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
)

// recordedReply is the reply to a request, normalized for comparison between worlds.
type recordedReply struct {
	op, question string
	said         string
}

// viewing records what one viewer sees of a world.
type viewing struct {
	*world
	viewer  string
	replies []recordedReply
	wrong   map[string]string // obvious rule violations, by operation; nil disables the check
}

// ask sends a request as the viewer and returns the reply. It records the reply under question,
// which identifies the request in every world.
func (v *viewing) ask(op *apiOperation, question string, q request) *httptest.ResponseRecorder {
	v.T.Helper()
	ctx, cancel := context.WithTimeout(v.T.Context(), 20*time.Second) // virtual
	defer cancel()
	r := httptest.NewRequestWithContext(ctx, op.method, q.path, strings.NewReader(q.body))
	r.RemoteAddr = fmt.Sprintf("192.0.2.%d:1234", 1+slices.Index(people, v.viewer)) // limits are by address
	r.Header.Set("X-Request-Id", "a-request")
	if q.body != "" {
		for _, contentType := range slices.Sorted(maps.Keys(op.RequestBody.Content)) {
			r.Header.Set("Content-Type", contentType)
		}
	}
	switch who := v.who[v.viewer]; {
	case who != nil:
		r.Header.Set("Authorization", "Bearer "+who.Session.Token)
	case v.viewer == simcluster.Operator:
		r.Header.Set("Authorization", "Bearer "+config.Secret{1}.OperatorToken())
	}
	w := httptest.NewRecorder()
	v.Nodes[0].Handler().ServeHTTP(w, r)
	if v.wrong != nil {
		v.check(op, q.path+q.body, w)
	}
	header := w.Header().Clone()
	header.Del("Content-Length")
	header.Del("Grapevine-Home") // it depends on the size of the cluster
	header.Del("Grapevine-Node") // it comes with that
	header.Del("ETag")           // derived from the body
	if op.method != "GET" {
		header.Del("Grapevine-Session") // it names the write
	}
	v.hear(op.ID, fmt.Sprintf("%s %s %s", op.method, question, q.body), fmt.Sprintf("%d %v\n%s", w.Code, header, w.Body))
	return w
}

func (v *viewing) hear(op, question, said string) {
	v.replies = append(v.replies, recordedReply{op, v.normalize(question), v.normalize(said)})
}

func (v *viewing) report(op, format string, args ...any) {
	v.wrong[op] = fmt.Sprintf(format, args...)
}

// check reports a reply to a caller who may not use the operation, a reply that names something the
// viewer may not see, and a reply with timestamps that strict parsers reject.
func (v *viewing) check(op *apiOperation, asked string, w *httptest.ResponseRecorder) {
	serves := func(who string) bool {
		return slices.ContainsFunc(op.Security, func(need map[string][]string) bool { return need[who] != nil })
	}
	if accounts := serves("account"); len(op.Security) > 0 && len(op.Security[0]) > 0 {
		entitled := accounts && v.viewer != simcluster.Visitor && v.viewer != "deleted" && v.viewer != simcluster.Operator || serves("operator") && v.viewer == simcluster.Operator
		if (w.Code != http.StatusUnauthorized) != entitled {
			v.report(op.ID, "%s %s: %d", op.method, asked, w.Code)
		}
	}
	said := w.Body.String()
	if odd := simcluster.OddTimes(said, asked); odd != "" {
		v.report(op.ID, "%s %s has times without three decimals: %s", op.method, asked, odd)
	}
	if v.viewer == simcluster.Operator {
		return
	}
	for _, n := range v.notes {
		if v.shows(n, v.viewer) || op.ID == "export-user" && v.repliedTo(n) {
			continue
		}
		traces := []string{markOf(n.name), v.ids[n.name]}
		if op.ID == "export-user" && v.viewer == blockedReporter && n.name == reportedAcrossBlock {
			traces = traces[:1] // their report has the ID that they sent, but must not have the text
		}
		for _, trace := range traces {
			if strings.Contains(said, trace) && !strings.Contains(asked, trace) {
				v.report(op.ID, "%s %s tells of %s: %s", op.method, asked, n.name, said)
			}
		}
	}
}

// repliedTo reports whether the viewer replied to a post. That fact stays in their archive.
func (v *viewing) repliedTo(n *worldPost) bool {
	return slices.ContainsFunc(v.notes, func(o *worldPost) bool { return o.by == v.viewer && o.replyTo == n.name })
}

// paginate reads a list one item at a time, forwards to its end and then one page back.
func (v *viewing) paginate(op *apiOperation, path string) {
	v.T.Helper()
	join := "?"
	if strings.Contains(path, "?") {
		join = "&"
	}
	path += join
	var cut struct{ Next, Prev string }
	for page := 1; page == 1 || cut.Next != "" && page < 50; page++ {
		w := v.ask(op, fmt.Sprintf("%slimit=1, page %d", path, page), request{path: path + "limit=1&cursor=" + cut.Next})
		cut.Next, cut.Prev = "", ""
		if w.Code != http.StatusOK {
			return
		}
		if err := json.Unmarshal(w.Body.Bytes(), &cut); err != nil {
			v.T.Fatalf("%s: %v", path, err)
		}
	}
	if cut.Prev != "" {
		v.ask(op, path+"the last but one", request{path: path + "limit=1&cursor=" + cut.Prev})
	}
}

var (
	anyNext   = regexp.MustCompile(`"next":"[^"<]+"`)
	anyPrev   = regexp.MustCompile(`"prev":"[^"<]+"`)
	anyCounts = regexp.MustCompile(`,"(counts|card)":{[^}]*}`)
	anySecret = regexp.MustCompile(`"(secret|token)":"[^"]*"`)
	anyPlaces = regexp.MustCompile(`("places":\[\{[^\]]*\]\})(,\{[^\]]*\]\})*`)
)

// anyPlace has one expression for each way in which replies name a location. A single expression
// with alternatives would be much slower.
var anyPlace = []*regexp.Regexp{
	regexp.MustCompile(`("slot":)\d+`), regexp.MustCompile(`("partition":)\d+`), regexp.MustCompile(`("key":")\d+`), regexp.MustCompile(`(partition )\d+`),
}

// onOneNode rewrites replies from a scattered cluster to look as if it had one node.
var onOneNode = strings.NewReplacer("node-b", "node-a", "node-c", "node-a", `"local":false,"caught_up":false`, `"local":true,"caught_up":true`)

// normalize replaces values that differ between two equivalent worlds. Ids are replaced by their
// timestamps, which are unique, and opaque cursors by their length. Random values, such as an
// account's position on the ring, are masked.
func (v *viewing) normalize(text string) string {
	text = replaceIDs(text, func(id string) string {
		return fmt.Sprintf("<%.3fs>", social.TimeOf(id).Sub(v.begun).Seconds())
	})
	// Regular expressions would take most of the test's time if they saw every reply.
	has := func(parts ...string) bool {
		return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(text, part) })
	}
	for _, cursors := range []*regexp.Regexp{anyNext, anyPrev} {
		text = cursors.ReplaceAllStringFunc(text, func(cursor string) string {
			member, value, _ := strings.Cut(cursor, ":")
			return fmt.Sprintf(`%s:"<%d characters>"`, member, len(value)-2)
		})
	}
	if has(`"slot":`, "partition", `"key":`) {
		for _, place := range anyPlace {
			text = place.ReplaceAllString(text, "$1…") // an account gets a random slot
		}
		text = anyPlaces.ReplaceAllString(text, "$1") // and may share a partition with another
	}
	if has("node-") {
		text = onOneNode.Replace(text)
	}
	if has(`"secret":`, `"token":`) {
		text = anySecret.ReplaceAllString(text, `"$1":"…"`)
	}
	return text
}

// replaceIDs replaces each id in a text: 26 digits of Crockford's base 32, of which the first is below 8.
func replaceIDs(text string, by func(id string) string) string {
	var out strings.Builder
	done, digits := 0, 0
	for i := range len(text) {
		c := text[i]
		if digits++; (c < '0' || c > '9') && (c < 'A' || c > 'Z' || strings.IndexByte("ILOU", c) >= 0) {
			digits = 0
		}
		if start := i - 25; digits >= 26 && text[start] < '8' {
			out.WriteString(text[done:start] + by(text[start:i+1]))
			done, digits = i+1, 0
		}
	}
	return out.String() + text[done:]
}

// recordStream records the events of a stream, and those that it delivers when resumed from its
// first event.
func (v *viewing) recordStream(l *simcluster.Listener) {
	first := l.Events()[0].ID
	v.events("events", l)
	l = v.Listen(0, v.who[v.viewer], channelsOf(v.viewer), first)
	time.Sleep(time.Second)
	v.events("events, resumed", l)
}

// recordPublicFeed records what the public change feed sends to two readers: one that resumes after
// everything has happened, and one that starts then.
func (v *viewing) recordPublicFeed() {
	for question, f := range map[string]*simcluster.Consumer{"the feed, resumed": v.public, "the feed from the beginning": v.PublicConsumer()} {
		f.Read(0, 0)
		var objects []string
		for name, object := range f.Objects {
			objects = append(objects, v.normalize(name+" "+object))
		}
		slices.Sort(objects)
		v.hear("changes", question, strings.Join(objects, "\n"))
		for _, n := range v.notes {
			if n.to != social.Public && strings.Contains(f.Lines, v.ids[n.name]) {
				v.report("changes", "%s tells of %s", question, n.name)
			}
		}
	}
}

// events records the items of a stream by channel, and closes it. Counts and cards are left out, because
// they depend on timing.
func (v *viewing) events(question string, l *simcluster.Listener) {
	l.Stop()
	if odd := simcluster.OddTimes(l.Body(), ""); odd != "" {
		v.report("stream", "%s have times without three decimals: %s", question, odd)
	}
	said, kind := map[string][]string{}, ""
	for line := range strings.SplitSeq(l.Body(), "\n") {
		if name, ok := strings.CutPrefix(line, "event: "); ok {
			kind = name
		}
		if data, ok := strings.CutPrefix(line, "data: "); ok {
			var of struct{ Channel, ID string }
			if err := json.Unmarshal([]byte(data), &of); err != nil {
				v.T.Errorf("%v in %q", err, line)
			}
			if kind == "post.deleted" { // not every stream learns of each deletion
				v.mayLoseSight(of.ID)
				continue
			}
			said[of.Channel] = append(said[of.Channel], anyCounts.ReplaceAllString(data, ""))
		}
	}
	for _, channel := range slices.Sorted(maps.Keys(said)) {
		slices.Sort(said[channel]) // there is no order between partitions
		v.hear("stream", question+" of "+channel, strings.Join(said[channel], "\n"))
	}
}

// mayLoseSight reports the deletion of a post that the viewer never saw.
func (v *viewing) mayLoseSight(post string) {
	for _, n := range v.notes {
		if v.ids[n.name] == post && !n.isFor(v.viewer) {
			v.report("stream", "it tells that %s was deleted", n.name)
		}
	}
}
