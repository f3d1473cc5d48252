package frommastodon

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// An old database has rows that its unique indexes should have prevented, since an upgrade of the operating system can corrupt those.
// They are few, so they are found once in each run, and kept in memory.

// conflict is what a row has to do with others.
type conflict struct {
	why   string // it is left out, if it is
	first int64  // the row that it repeats, if any
	salt  int64  // from the rows that repeat it. They may have written its rows, so it is written again when they change
}

type conflicts map[int64]conflict

// admit reports whether a record can come, and completes its hash.
func (all conflicts) admit(r *row) bool {
	c := all[r.number]
	r.hash += c.salt
	return c.why == ""
}

// repeats returns a query for the conflicts of rows that should differ in some columns. The first of them in an order, and then by number, comes.
func repeats(rows, columns string, order ...string) string {
	return `select id, first, 'that repeat another' from (select id, first_value(id) over (partition by ` + columns + ` order by ` + strings.Join(append(order, "id"), ", ") + `) as first
		from ` + rows + `) ranked where id <> first`
}

// pair returns the columns of two accounts, in which the rows of one remote account are alike.
func pair(first, second string) string {
	return `{{same "accounts" "` + first + `"}}, {{same "accounts" "` + second + `"}}`
}

// except adds the conflicts of a relation with the pairs of accounts that a query selects.
func (t table) except(pairs, why string) table {
	t.excludes += ` union all select id, 0, '` + why + `' from ` + t.keys + ` where (` + pair("account_id", "target_account_id") + `) in (` + pairs + `)`
	return t
}

const remotePosts = `statuses where deleted_at is null and reblog_of_id is null and uri is not null and local is not true`

// These group by hash, which is faster than sorting texts, and trusts no index.
var (
	repeatedAccounts = repeats(`accounts where domain is not null and uri <> ''`, `hashtextextended(uri, 0)`)
	repeatedPosts    = repeats(remotePosts+` and not {{member "statuses.account_id"}}`, `hashtextextended(uri, {{same "accounts" "account_id"}})`)
)

// duplicates has those that the queries of several tables need.
type duplicates struct {
	posts    conflicts
	firsts   map[string]string // by table: see lookUp
	repeated string            // the numbers of the posts that others repeat
	names    string            // a naming for each member who needs one
	numbered string            // the numbers of the members whose path another has
}

func (s *source) conflicts(ctx context.Context, query string) (conflicts, error) {
	if query == repeatedPosts && s.posts != nil {
		return s.posts, nil
	}
	all := conflicts{}
	if query == "" {
		return all, nil
	}
	var n int64
	var c conflict
	return all, s.each(ctx, query, nil, []any{&n, &c.first, &c.why}, func() error {
		first := all[c.first]
		first.salt += 2 * (n%(1<<31) + 1) // hashes stay odd
		all[n], all[c.first] = c, first
		return nil
	})
}

func (s *source) findDuplicates(ctx context.Context) error {
	accounts, err := s.conflicts(ctx, repeatedAccounts)
	if s.firsts = map[string]string{"accounts": asJSON(accounts.firsts())}; err != nil {
		return err
	}
	if s.posts, err = s.conflicts(ctx, repeatedPosts); err != nil {
		return err
	}
	s.firsts["statuses"], s.repeated = asJSON(s.posts.firsts()), asArray(slices.Collect(maps.Values(s.posts.firsts())))
	return s.findNamesakes(ctx)
}

func (all conflicts) firsts() map[int64]int64 {
	firsts := map[int64]int64{}
	for n, c := range all {
		if c.first != 0 {
			firsts[n] = c.first
		}
	}
	return firsts
}

// asJSON returns a map whose values need no quoting in SQL.
func asJSON[T any](values map[int64]T) string { return string(schema.Document(values)) }

func asArray(numbers []int64) string {
	return "'{" + strings.ReplaceAll(strings.Trim(fmt.Sprint(numbers), "[]"), " ", ",") + "}'::bigint[]"
}

// lookUp returns the expression for a number's value in a result of asJSON.
func lookUp(values, id string) string { return "('" + values + "'::jsonb -> (" + id + ")::text)" }

// same returns the expression for the number of the first row that is the same remote account or post as another.
func (d duplicates) same(table, id string) string {
	if d.firsts[table] == "{}" {
		return id
	}
	return "coalesce(" + lookUp(d.firsts[table], id) + "::bigint, " + id + ")"
}

// hasCopies returns a query for the posts that others repeat.
func (d duplicates) hasCopies() string { return "select unnest(" + d.repeated + ")" }

// scheme returns the expression for accountRef.Scheme.
func (d duplicates) scheme(account, stored string) string {
	return "case when " + account + ".id = any (" + d.numbered + ") then 1 else " + stored + " end"
}

// naming is for a local account whose username another has too, or is not valid here.
type naming struct {
	Substitute string // its username here, unless it keeps its own
	IsShadowed bool   // its username leads to another account, unless it is spelled exactly
	LosesPath  bool   // even then
}

var notInUsername = regexp.MustCompile(`[^a-z0-9_]`)

// findNamesakes leaves each username to the oldest account that can log in, or else to the oldest.
func (s *source) findNamesakes(ctx context.Context) error {
	const query = `select id, username, row_number() over (partition by folded order by rank, id) > 1, row_number() over (partition by username order by rank, id) > 1
		from (select id, coalesce(username, '') as username, lower(username) as folded, count(*) over (partition by lower(username)) as namesakes,
			case when not {{member "a.id"}} then 2 when suspended_at is not null then 1 else 0 end as rank from accounts a where domain is null and id > 0) names
		where namesakes > 1 or username collate "C" !~ '^[A-Za-z0-9_]{1,32}$'`
	names := map[int64]naming{}
	var numbered []int64
	var number int64
	var username string
	var n naming
	err := s.each(ctx, query, nil, []any{&number, &username, &n.IsShadowed, &n.LosesPath}, func() error {
		folded := strings.ToLower(username)
		if n.Substitute = ""; n.IsShadowed || folded == "" || len(folded) > social.MaxUsername || notInUsername.MatchString(folded) {
			n.Substitute = social.SubstituteName(notInUsername.ReplaceAllString(folded, "_"), strconv.FormatInt(number, 10), 0)
		}
		if n.LosesPath = n.LosesPath || username == "" || url.PathEscape(username) != username || !isPlain(username); n.LosesPath {
			numbered = append(numbered, number)
		}
		names[number] = n
		return nil
	})
	s.names, s.numbered = asJSON(names), asArray(numbered)
	return err
}
