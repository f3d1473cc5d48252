package operator

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/node/apitypes"
	"grapevine/p2p"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// The kinds of things that can be explained.
const (
	kindUser   = "user"
	kindPost   = "post"
	kindName   = "name"
	kindFollow = "follow"
	kindHome   = "home entry"
)

// explanation collects the parts of an explanation.
type explanation struct {
	*Service
	ctx     context.Context
	viewer  *social.Identity // nil for an operator
	out     apitypes.Explanation
	rows    []mergedRow
	replica map[causal.Replica]bool // that appear in the rows
}

// Explain implements httpapi.Inspector.
func (s *Service) Explain(ctx context.Context, id string) (apitypes.Explanation, error) {
	return s.explain(ctx, nil, id)
}

// ExplainTo implements httpapi.Inspector.
func (s *Service) ExplainTo(ctx context.Context, viewer social.Identity, id string) (apitypes.Explanation, error) {
	return s.explain(ctx, &viewer, id)
}

func (s *Service) explain(ctx context.Context, viewer *social.Identity, id string) (apitypes.Explanation, error) {
	if s.cfg.Store.Ring() == nil {
		return apitypes.Explanation{}, store.ErrUnavailable
	}
	e := &explanation{Service: s, ctx: ctx, viewer: viewer, replica: map[causal.Replica]bool{}}
	e.out = apitypes.Explanation{
		ID: id, Kind: "unknown", Verdict: []string{}, Places: []apitypes.ExplainedPlace{},
		Rows: []apitypes.ExplainedRow{}, Replicas: map[string]string{},
	}
	first, second, isPair := cutPair(id)
	var err error
	switch {
	case isPair:
		err = e.pair(first, second)
	case strings.HasPrefix(id, "@"):
		e.out.Kind = kindName
		_, err = e.name(id)
	default:
		err = e.id(first)
	}
	if err != nil {
		return apitypes.Explanation{}, err
	}
	e.conclude()
	return e.out, nil
}

// addressWithPort matches the start of an id whose first colon belongs to an address.
var addressWithPort = regexp.MustCompile(`^@[^:@]+@[^:]+:\d{1,5}\b`)

// cutPair splits an id at the colon that joins a pair.
func cutPair(id string) (first, second string, isPair bool) {
	address := addressWithPort.FindString(id)
	first, second, isPair = strings.Cut(id[len(address):], ":")
	return address + first, second, isPair
}

// badID returns the error for an id that cannot be explained.
func badID(id string) error {
	return social.InvalidField("id", "%q is not a user ID, post ID or @name; for a pair, use POST:READER or FOLLOWER:FOLLOWEE", id)
}

// fetch reads rows from all nodes that may hold them, merges them, and returns them in the order of
// their keys. The rows may be in several partitions.
func (e *explanation) fetch(all ...store.Key) []mergedRow {
	out := make([]mergedRow, len(all))
	for keys := all; len(keys) > 0; {
		p := e.cfg.Store.Ring().PartitionOf(keys[0].Slot)
		here := slices.DeleteFunc(slices.Clone(keys), func(k store.Key) bool { return e.cfg.Store.Ring().PartitionOf(k.Slot) != p })
		keys = slices.DeleteFunc(slices.Clone(keys), func(k store.Key) bool { return e.cfg.Store.Ring().PartitionOf(k.Slot) == p })
		answers := e.gather(e.ctx, p, here)
		e.place(p, here[0].Slot, answers)
		for at, k := range here {
			row := mergeHeld(k, at, answers)
			if seen := e.sees(k, row.row); !seen || e.viewer != nil && !row.row.Exists() {
				row = mergedRow{key: k} // as if it had never existed
			}
			out[slices.Index(all, k)] = row
		}
	}
	e.rows = append(e.rows, out...)
	return out
}

// sees reports whether the viewer may see a row, if it exists. It costs the same whether
// or not it does.
func (e *explanation) sees(k store.Key, row crdt.Row) bool {
	if e.viewer == nil {
		return true
	}
	owner, other, _ := schema.Split(k)
	own := !e.viewer.Anonymous() && owner == e.viewer.User
	switch k.Family {
	case schema.FamilyUser: // profiles are public
		return e.seesAccounts(owner)
	case schema.FamilyFollowing, schema.FamilyFollower:
		return e.seesAccounts(owner, other) && e.seesFollow(owner, other)
	case schema.FamilyName:
		claim, claimed := row.First()
		return claimed && e.seesAccounts(string(claim.Value))
	case schema.FamilyCredential:
		return own
	case schema.FamilyPost:
		return e.seesPost(owner)
	case schema.FamilyAuthorPost:
		return e.seesPost(other)
	}
	return false
}

// seesAccounts reports whether none of the accounts is suspended or awaiting approval.
func (e *explanation) seesAccounts(ids ...string) bool {
	return !slices.ContainsFunc(ids, func(id string) bool { return schema.StandingOf(e.userRow(id)).Hidden() })
}

// seesFollow reports whether the viewer is one of the accounts, or none of them hides its follows.
func (e *explanation) seesFollow(ids ...string) bool {
	return slices.Contains(ids, e.viewer.User) ||
		!slices.ContainsFunc(ids, func(id string) bool { return schema.IsSet(e.userRow(id), schema.FieldPrivateFollows) })
}

func (e *explanation) userRow(id string) crdt.Row {
	k := schema.User(id)
	return mergeHeld(k, 0, e.gather(e.ctx, e.cfg.Store.Ring().PartitionOf(k.Slot), []store.Key{k})).row
}

func (e *explanation) seesPost(id string) bool {
	seen, err := e.cfg.Posts.Seen(e.ctx, *e.viewer, []string{id}, social.PostFilter{})
	return err == nil && seen[0]
}

// place adds the holders of a partition to the explanation, once per partition.
func (e *explanation) place(p store.Partition, slot store.Slot, answers []*held) {
	if slices.ContainsFunc(e.out.Places, func(place apitypes.ExplainedPlace) bool { return place.Partition == int(p) }) {
		return
	}
	place := apitypes.ExplainedPlace{Slot: int(slot), Partition: int(p), Holders: []apitypes.ExplainedOwner{}}
	for _, h := range answers {
		if e.viewer != nil && h.Role == roleOther {
			continue // a copy on a non-owner would reveal a write
		}
		if place.Leader == "" && h.Role == roleOwner && h.Alive {
			place.Leader = h.Node
		}
		holder := h.ExplainedOwner
		if e.viewer != nil {
			holder.Writes = 0
			if holder.Error != "" {
				holder.Error = "only the operator sees why" // it may have the node's address
			}
		}
		place.Holders = append(place.Holders, holder)
	}
	e.out.Places = append(e.out.Places, place)
}

// id explains the user or the post with an id.
func (e *explanation) id(text string) error {
	id := strings.ToUpper(text)
	if _, ok := social.SlotOf(id); !ok {
		return badID(text)
	}
	found := e.fetch(schema.User(id), schema.Credential(id), schema.Post(id))
	switch {
	case found[2].touched():
		e.out.Kind = kindPost
		if post, err := schema.DecodePost(id, found[2].row); err == nil {
			e.fetch(schema.AuthorPost(post.Author, id))
		}
	case found[0].touched() || found[1].touched():
		e.out.Kind = kindUser
	}
	return nil
}

// name explains a username, and returns the id of its user, or "" if there is none.
func (e *explanation) name(ref string) (user string, err error) {
	name := social.FoldName(strings.TrimPrefix(ref, "@"))
	if name == "" || len(name) > store.MaxSort/2 {
		return "", badID(ref)
	}
	if strings.Contains(name, "@") {
		return e.address(name)
	}
	claim, ok := e.fetch(schema.Name(name))[0].row.First()
	if !ok {
		return "", nil
	}
	user = string(claim.Value)
	e.fetch(schema.User(user))
	return user, nil
}

// address is like name for an account of another server, which has no claim to its address.
func (e *explanation) address(address string) (string, error) {
	user, err := e.resolve("@" + address)
	if social.KindOf(err) == social.NotFound {
		verdict := "no account with this address is stored"
		if e.viewer != nil {
			verdict += ", or it is suspended"
		}
		e.out.Verdict = append(e.out.Verdict, verdict)
		return "", nil
	}
	if err == nil {
		e.fetch(schema.User(user))
	}
	return user, err
}

// resolve returns the id of an account. Only the operator finds one that is suspended.
func (e *explanation) resolve(ref string) (string, error) {
	if e.viewer != nil {
		return e.cfg.Users.Resolve(e.ctx, ref)
	}
	u, _, err := e.cfg.Users.Inspect(e.ctx, ref)
	return u.ID, err
}

// ref resolves an id or an @name to an id.
func (e *explanation) ref(text string) (string, error) {
	if !strings.HasPrefix(text, "@") {
		id := strings.ToUpper(text)
		if _, ok := social.SlotOf(id); !ok {
			return "", badID(text)
		}
		return id, nil
	}
	user, err := e.name(text)
	if err == nil && user == "" {
		missing := social.Errorf(social.NotFound, "no reachable node knows an account named %s; explain the name by itself to see why", text)
		missing.Field = "id"
		return "", missing
	}
	return user, err
}

// pair explains a follow or a post's entry in a home timeline.
func (e *explanation) pair(first, second string) error {
	a, err := e.ref(first)
	if err != nil {
		return err
	}
	b, err := e.ref(second)
	if err != nil {
		return err
	}
	e.rows = nil // drop the rows that only resolved the names
	post := e.fetch(schema.Post(a))[0]
	if !post.touched() {
		e.out.Kind, e.rows = kindFollow, nil
		e.fetch(schema.Following(a, b), schema.Follower(b, a))
		return nil
	}
	e.out.Kind = kindHome
	if e.viewer != nil && e.viewer.User != b {
		e.out.Verdict = append(e.out.Verdict, "only the reader and operators can inspect a home timeline")
		return nil
	}
	p, err := schema.DecodePost(a, post.row)
	if err != nil {
		e.out.Verdict = append(e.out.Verdict, "the home timeline does not show it: the post is gone")
		return nil
	}
	if !social.IsRemote(b) {
		e.home(b, p)
		return nil
	}
	e.fetch(schema.Following(b, p.Author), schema.Follower(p.Author, b))
	verdict, err := e.cfg.ExplainDelivery(e.ctx, p, b)
	e.out.Verdict = append(e.out.Verdict, verdict)
	return err
}

// home explains whether a reader's home timeline shows a post. It does not reveal whether either
// account blocks or mutes the other, which is private.
func (e *explanation) home(reader string, p social.Post) {
	rows := e.fetch(schema.AuthorPost(p.Author, p.ID), schema.Following(reader, p.Author), schema.Follower(p.Author, reader))
	const absent = "the home timeline does not show it: "
	var verdict string
	switch {
	case p.Author == reader:
		verdict = "the home timeline shows it: it is the reader's own post"
	case p.Visibility == social.Direct && !slices.Contains(p.Mentions, reader):
		verdict = absent + "it is a direct post to others"
	case !rows[1].row.Exists():
		verdict = absent + "the reader does not follow the author"
	default:
		verdict = "the home timeline shows it, unless one of the two blocks the other or the reader mutes the author: " +
			"the reader follows the author, whose posts are merged in when the timeline is read"
	}
	e.out.Verdict = append(e.out.Verdict, verdict)
}

// conclude adds the rows that some node has a record of, the nodes that their replica ids belong
// to, and the verdict.
func (e *explanation) conclude() {
	key := e.cfg.DigestKey()
	for _, m := range e.rows {
		if e.viewer == nil {
			e.noteReplicas(m)
		}
		if m.touched() {
			row := m.explain(key)
			if e.viewer != nil {
				row.Writes = redactedWrites(row.Writes)
			}
			row.Partition = int(e.cfg.Store.Ring().PartitionOf(m.key.Slot))
			e.out.Rows = append(e.out.Rows, row)
		}
	}
	for _, m := range e.cfg.Store.RingView().Members() {
		if e.replica[m.Replica] {
			e.out.Replicas[m.Replica.String()] = string(m.Node)
		}
	}
	e.judge()
}

// redactedWrites returns only the write that makes a row exist, without details that could leak
// other data: its position among the partition's writes, and whether contents are equal. Fields are
// omitted, since a post has extra ones if it replies to a post that the viewer may not see.
func redactedWrites(writes []apitypes.ExplainedWrite) []apitypes.ExplainedWrite {
	writes = slices.DeleteFunc(writes, func(w apitypes.ExplainedWrite) bool { return w.What != theRow || w.Outcome != "wins" })
	for i := range writes {
		writes[i].Dot, writes[i].Time, writes[i].Bytes, writes[i].Digest = "", time.Time{}, 0, ""
	}
	return writes
}

func (e *explanation) noteReplicas(m mergedRow) {
	for _, h := range m.copies {
		row := h.rows[m.at]
		for _, b := range row.Births {
			e.replica[b.Dot.Replica] = true
		}
		for _, f := range row.Fields {
			e.replica[f.Dot.Replica] = true
		}
	}
}

// judge writes the verdict: which rows exist, and why others do not.
func (e *explanation) judge() {
	say := func(format string, args ...any) { e.out.Verdict = append(e.out.Verdict, fmt.Sprintf(format, args...)) }
	for _, m := range e.rows {
		name := familyName(m.key.Family)
		switch {
		case m.row.Exists():
			say("%s: it exists", name)
		case m.touched():
			say("%s: it was removed, or its parent row has not arrived", name)
		case e.mattersWhenMissing(m.key.Family):
			say("%s: no reachable node has it: it never existed, was deleted everywhere, or is only on an unreachable node", name)
		}
		e.judgeCopies(m, name, say)
	}
	for _, place := range e.out.Places {
		e.judgePlace(place, say)
	}
}

// mattersWhenMissing reports whether a missing row of the family is worth mentioning. Rows that
// were only fetched to determine the kind of an id are not.
func (e *explanation) mattersWhenMissing(f store.Family) bool {
	switch e.out.Kind {
	case kindUser:
		return f == schema.FamilyUser
	case kindPost, kindHome: // a home has a verdict of its own
		return f == schema.FamilyPost
	}
	return e.out.Kind != "unknown" || f != schema.FamilyCredential
}

// judgeCopies reports the owners whose copy of a row differs from the merged one.
func (e *explanation) judgeCopies(m mergedRow, name string, say func(string, ...any)) {
	if !m.touched() {
		return
	}
	final := m.row.Append(nil)
	kept, behind := true, []string{}
	for _, h := range m.copies {
		same := slices.Equal(h.rows[m.at].Append(nil), final)
		kept = kept && (h.Role != roleOwner || isBlank(h.rows[m.at]))
		if h.Role == roleOwner && !same {
			behind = append(behind, p2p.NodeID(h.Node).Short())
		}
	}
	if len(behind) == 0 {
		return
	}
	say("%s: not yet up to date on %s: reads served there show an older state; owners that can reach each other sync within seconds", name, strings.Join(behind, ", "))
	if kept {
		say("%s: no owner has it: another node holds it as a hint, and readers will not see it until an owner is reachable", name)
	}
}

// judgePlace reports the holders of a partition that do not serve reads of it.
func (e *explanation) judgePlace(place apitypes.ExplainedPlace, say func(string, ...any)) {
	answering := 0
	for _, h := range place.Holders {
		short := p2p.NodeID(h.Node).Short()
		switch {
		case !h.Answers:
			say("partition %d: %s node %s does not answer: %s", place.Partition, h.Role, short, cmp.Or(h.Error, "unknown reason"))
		case h.Role == roleOwner && !h.CaughtUp:
			say("partition %d: node %s is catching up and forwards reads to the other owners", place.Partition, short)
		case h.Role == roleOther:
			say("partition %d: node %s is not an owner but holds %d of its writes, as hints or until the owners confirm their copies", place.Partition, short, h.Writes)
		}
		if h.Answers && h.Role == roleOwner {
			answering++
		}
	}
	if answering == 0 {
		say("partition %d: no owner answers, so it cannot be read: start the owners or fix the network to them", place.Partition)
	}
}
