package httpapi

import (
	"context"
	"net/http"
	"reflect"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/services/discovery/search"
	"grapevine/services/social"
	"grapevine/store"
)

// Search searches posts, users and hashtags, and returns how many partitions answered.
type Search interface {
	Posts(ctx context.Context, viewer social.Identity, in social.Search, pageReq social.PageRequest) (social.Page[search.Finding], store.Coverage, error)
	Users(ctx context.Context, viewer social.Identity, in social.Search, pageReq social.PageRequest) (social.Page[social.User], store.Coverage, error)
	Tags(ctx context.Context, in social.Search, pageReq social.PageRequest) (social.Page[social.TagFinding], store.Coverage, error)
}

const searchHelp = "Posts: words match in any grammatical form, ignoring case and accents. With up to four words, all must match; with more, at least " +
	"a third. The syntax includes `\"exactly this\"`, `begin*`, `speling~` (`~1` allows one typo), `#tag`, `a AND b`, `a OR b`, `NOT a` " +
	"or `-a`, `+a`, and parentheses. Operators must be upper case. Anything that is not valid syntax, such as a smiley or an unmatched " +
	"quote, is treated as text. Links match in any of their spellings, as do words with keyboard variants. `q` can be empty if " +
	"`author` or `tag` is given. Results are sorted by relevance (BM25) or by time, and the order is stable across pages. " +
	"Followers-only posts are returned only to those who can see them, and direct posts never. Posts by accounts that you mute are " +
	"excluded, unless you name them as `author`.\n\n" +
	"Users: matches word prefixes in names, for search as you type. Tags: matches hashtag prefixes, most used first.\n\n" +
	"`shards` says how many partitions answered; if some did not, results may be missing."

func (a *api) searchRoutes() {
	op := huma.Operation{
		OperationID: "search", Method: http.MethodGet, Path: "/v1/search", Tags: []string{"search"},
		Summary: "Search posts, users or hashtags", Description: searchHelp, DefaultStatus: http.StatusOK,
	}
	page := &huma.Schema{Discriminator: &huma.Discriminator{PropertyName: "type", Mapping: map[string]string{}}}
	for _, found := range []struct {
		what social.SearchType
		page reflect.Type
	}{
		{social.SearchPosts, reflect.TypeFor[apitypes.FoundPostPage]()},
		{social.SearchUsers, reflect.TypeFor[apitypes.FoundUserPage]()},
		{social.SearchTags, reflect.TypeFor[apitypes.FoundTagPage]()},
	} {
		schema := a.huma.OpenAPI().Components.Schemas.Schema(found.page, true, "")
		page.OneOf = append(page.OneOf, schema)
		page.Discriminator.Mapping[string(found.what)] = schema.Ref
	}
	successOf(&op).Content = map[string]*huma.MediaType{"application/json": {Schema: page}}
	register(a, visitor.scoped("read:search"), op, a.search)
}

// SearchInput is the input of a search.
type SearchInput struct {
	Paging
	Query  string             `query:"q" maxLength:"500" doc:"The search query."`
	Type   social.SearchType  `query:"type" enum:"posts,users,tags" default:"posts"`
	Sort   social.SearchOrder `query:"sort" enum:"relevance,newest" default:"relevance" doc:"The order of posts and users."`
	Author string             `query:"author" maxLength:"321" doc:"Only posts by this user: an ID, @name or @name@host."`
	Tag    string             `query:"tag" maxLength:"65" doc:"Only posts with this hashtag."`
	Lang   string             `query:"lang" maxLength:"3" doc:"Only posts in this language: a two-letter ISO 639-1 code, or und for undetermined."`
	Since  time.Time          `query:"since" doc:"Only posts created at this time or later."`
	Until  time.Time          `query:"until" doc:"Only posts created before this time."`
}

func (a *api) search(ctx context.Context, in *SearchInput) (*rawReply, error) {
	s := social.Search{
		Query: in.Query, Type: in.Type, Order: in.Sort, Author: in.Author,
		Tag: in.Tag, Language: in.Lang, Since: in.Since, Until: in.Until,
	}
	switch in.Type {
	case social.SearchUsers:
		p, shards, err := a.Search.Users(ctx, viewer(ctx), s, in.pageRequest())
		return found(in.Type, p, shards, err)
	case social.SearchTags:
		p, shards, err := a.Search.Tags(ctx, s, in.pageRequest())
		return found(in.Type, p, shards, err)
	default:
		p, shards, err := a.Search.Posts(ctx, viewer(ctx), s, in.pageRequest())
		encoded := social.Page[social.SearchHit]{Items: make([]social.SearchHit, len(p.Items)), Next: p.Next, Prev: p.Prev}
		for i := 0; i < len(p.Items) && err == nil; i++ {
			encoded.Items[i].Highlight = p.Items[i].Highlight
			encoded.Items[i].Post, err = a.Encoder.encode(p.Items[i].Post)
		}
		return found(social.SearchPosts, encoded, shards, err)
	}
}

// found encodes a page of search results with its coverage.
func found[T any](what social.SearchType, p social.Page[T], shards store.Coverage, err error) (*rawReply, error) {
	if err != nil {
		return nil, err
	}
	whole := struct {
		Type social.SearchType `json:"type"`
		social.Page[T]
		Shards store.Coverage `json:"shards"`
	}{what, p, shards}
	return marshalPage(&whole.Page, &whole)
}
