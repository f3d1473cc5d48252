package mastodon

import (
	"bytes"
	"fmt"
	"slices"

	"grapevine/services/content/emoji"
	"grapevine/services/social"
	"grapevine/store/memo"
)

// rawJSON is a reply that is already encoded.
type rawJSON []byte

// encodedStatus is the JSON of a status, with all the input that it was rendered from. The posts service
// returns the same pointer, to whichever viewer, only while a post looks the same. An entry is used only for the
// same input, so nothing needs invalidation and no viewer gets another viewer's version.
//
// Accounts are encoded apart, since they are half of a status, and their counts change with every post and follow.
type encodedStatus struct {
	post    *social.Post
	users   []social.User // in the order of appendPeople
	emoji   *emoji.Set
	parts   [][]byte // of the JSON, without its accounts
	authors []string // the account after each part but the last
}

// encodedAccount is like encodedStatus.
type encodedAccount struct {
	person person
	emoji  *emoji.Set
	json   []byte
}

// inputBytes estimates the memory of what an entry was rendered from, besides its texts.
const inputBytes = 1024

func newStatusCache(c *memo.Cache) memo.Table[*encodedStatus] {
	return memo.NewTable(c, "encoded_statuses", func(e *encodedStatus) (size int) {
		for _, part := range e.parts {
			size += len(part) * 3 / 2
		}
		return size + inputBytes
	})
}

func newAccountCache(c *memo.Cache) memo.Table[*encodedAccount] {
	return memo.NewTable(c, "encoded_accounts", func(e *encodedAccount) int { return len(e.json) + inputBytes/2 })
}

// The JSON around the account of a status. It cannot occur in a string, where quotes are escaped.
var accountMember, noAccount = []byte(`"application":null,"account":`), []byte(`"application":null,"account":null`)

// encodeStatuses is like statuses, but returns JSON.
func (c *call) encodeStatuses(posts []*social.Post) (rawJSON, error) {
	people, err := c.peopleIn(posts)
	if err != nil {
		return nil, err
	}
	pieces, comma := append(make([][]byte, 0, 5*len(posts)+2), []byte("[")), []byte(",")
	for _, p := range posts {
		e, err := c.encodeStatus(p, people)
		if err != nil {
			return nil, err
		} else if e == nil {
			continue
		} else if len(pieces) > 1 {
			pieces = append(pieces, comma)
		}
		for i, author := range e.authors {
			account, err := c.encodeAccount(people[author])
			if err != nil {
				return nil, err
			}
			pieces = append(pieces, e.parts[i], accountMember, account)
		}
		pieces = append(pieces, e.parts[len(e.authors)])
	}
	return bytes.Join(append(pieces, []byte("]")), nil), nil
}

// cacheKey returns the key for something that shows some accounts. The viewer's own account and posts show more.
func (c *call) cacheKey(id string, accounts ...string) string {
	if slices.Contains(accounts, c.who.User) {
		id += c.who.User
	}
	return id + c.base + c.f.Federation.Base()
}

// encodeStatus returns nil if the post is omitted.
func (c *call) encodeStatus(p *social.Post, people map[string]person) (*encodedStatus, error) {
	ids := appendPeople(make([]string, 0, 4), p)
	key, same := c.cacheKey(p.ID, ids...), func(id string, cached social.User) bool { return people[id].user == cached }
	current := c.f.Emoji.Current() // before rendering, so that an entry never claims newer emoji than it has
	if e, ok := c.f.encoded.Get(key); ok && e.post == p && e.emoji == current && slices.EqualFunc(ids, e.users, same) {
		return e, nil
	}
	s := c.renderWithoutAccounts(p, people)
	if s == nil {
		return nil, nil
	}
	b, err := social.JSON(s)
	if err != nil {
		return nil, fmt.Errorf("encode post %s: %w", p.ID, err)
	}
	e := &encodedStatus{post: p, emoji: current, parts: bytes.Split(b, noAccount)}
	s.each(func(s *status) { e.authors = append(e.authors, s.author) })
	for _, id := range ids {
		e.users = append(e.users, people[id].user)
	}
	c.f.encoded.Put(key, e)
	return e, nil
}

func (c *call) encodeAccount(p person) ([]byte, error) {
	key, current := c.cacheKey(p.user.ID, p.user.ID), c.f.Emoji.Current()
	if e, ok := c.f.encodedAccounts.Get(key); ok && e.person == p && e.emoji == current {
		return e.json, nil
	}
	b, err := social.JSON(c.renderAccount(p))
	if err != nil {
		return nil, fmt.Errorf("encode account %s: %w", p.user.ID, err)
	}
	c.f.encodedAccounts.Put(key, &encodedAccount{p, current, b})
	return b, nil
}
