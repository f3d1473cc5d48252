package mastodon

import (
	"slices"
	"time"

	"grapevine/services/social"
)

// filter is Mastodon's Filter. A social.FilterKeyword has the members of its FilterKeyword.
type filter struct {
	filterRule
	Keywords []social.FilterKeyword `json:"keywords"`
	Statuses []filterStatus         `json:"statuses"`
}

// filterRule is a Filter as a status shows it.
type filterRule struct {
	ID        string                 `json:"id"`
	Title     string                 `json:"title"`
	Context   []social.FilterContext `json:"context"`
	ExpiresAt *time.Time             `json:"expires_at"`
	Action    social.FilterAction    `json:"filter_action"`
}

type filterStatus struct {
	ID       string `json:"id"`
	StatusID string `json:"status_id"`
}

type filterResult struct {
	Filter   filterRule `json:"filter"`
	Keywords []string   `json:"keyword_matches"`
	Statuses []string   `json:"status_matches"`
}

func renderRule(r social.FilterRule) filterRule {
	return filterRule{ID: r.ID, Title: r.Title, Context: r.Contexts, ExpiresAt: r.ExpiresAt, Action: r.Action}
}

func renderFilter(f social.ContentFilter) filter {
	rendered := filter{filterRule: renderRule(f.FilterRule), Keywords: f.Keywords}
	for _, p := range f.Posts {
		rendered.Statuses = append(rendered.Statuses, filterStatus{p.ID, p.Post})
	}
	return rendered
}

func filterResults(matches []social.FilterMatch) (all []filterResult) {
	for _, m := range matches {
		all = append(all, filterResult{renderRule(m.Filter), m.Keywords, m.Posts})
	}
	return all
}

const (
	readFilters  = "read:filters"
	writeFilters = "write:filters"
)

// updates are the methods with which apps change a filter or a keyword.
var updates = []string{"PUT", "PATCH"}

func (f *Front) filterRoutes() {
	f.handle("GET /api/v2/filters", member, readFilters, func(c *call) (any, error) {
		stored, err := f.Filters.List(c.ctx, c.who)
		all := make([]filter, len(stored))
		for i, one := range stored {
			all[i] = renderFilter(one)
		}
		return all, err
	})
	f.handle("POST /api/v2/filters", member, writeFilters, func(c *call) (any, error) {
		made, err := f.Filters.CreateWith(c.ctx, c.who, c.Request.Header.Get("Idempotency-Key"), c.editFilter)
		return renderFilter(made), err
	})
	f.handle("GET /api/v2/filters/{id}", member, readFilters, func(c *call) (any, error) {
		found, err := f.Filters.Get(c.ctx, c.who, c.id())
		return renderFilter(found), err
	})
	for _, method := range updates {
		f.handle(method+" /api/v2/filters/{id}", member, writeFilters, func(c *call) (any, error) {
			changed, err := f.Filters.Edit(c.ctx, c.who, c.id(), c.editFilter)
			return renderFilter(changed), err
		})
	}
	f.handle("DELETE /api/v2/filters/{id}", member, writeFilters, func(c *call) (any, error) {
		return nil, f.Filters.Delete(c.ctx, c.who, c.id())
	})
	// One pattern for both, since the mux would report a conflict between {id}/keywords and
	// keywords/{id}.
	f.handle("GET /api/v2/filters/{id}/{part}", member, readFilters, func(c *call) (any, error) {
		found, err := f.Filters.Get(c.ctx, c.who, c.id())
		switch c.Request.PathValue("part") {
		case "keywords":
			return found.Keywords, err
		case "statuses":
			return renderFilter(found).Statuses, err
		}
		return nil, social.Errorf(social.NotFound, "a filter has keywords and statuses")
	})
	f.filterKeywordRoutes()
	f.filterStatusRoutes()
	f.oldFilterRoutes()
}

// keywordParams creates or changes a keyword.
type keywordParams struct {
	ID        string  `param:"id"`
	Keyword   *string `param:"keyword"`
	WholeWord *bool   `param:"whole_word"`
	Destroy   bool    `param:"_destroy"`
}

func (in keywordParams) apply(k *social.FilterKeyword) {
	if in.Keyword != nil {
		k.Keyword = *in.Keyword
	}
	if in.WholeWord != nil {
		k.WholeWord = *in.WholeWord
	}
}

// rulePatch returns the requested change of contexts and expiry. An empty or null expires_in means
// never.
func (c *call) rulePatch() (social.ContentFilterPatch, error) {
	var in struct {
		Contexts  *[]social.FilterContext `param:"context"`
		ExpiresIn int                     `param:"expires_in"`
	}
	err := c.bind(&in)
	patch := social.ContentFilterPatch{Contexts: in.Contexts}
	if _, given := c.params["expires_in"]; given {
		patch.ExpiresIn = &in.ExpiresIn
	}
	return patch, err
}

// editFilter applies the request's changes to a filter.
func (c *call) editFilter(f *social.ContentFilter) error {
	var in struct {
		Title    *string              `param:"title"`
		Action   *social.FilterAction `param:"filter_action"`
		Keywords []keywordParams      `param:"keywords_attributes"`
	}
	if err := c.bind(&in); err != nil {
		return err
	}
	for _, change := range in.Keywords {
		at := keywordAt(*f, change.ID)
		switch {
		case change.ID != "" && at < 0:
			return noFilterPart("keyword", change.ID)
		case change.ID != "" && change.Destroy:
			f.Keywords = slices.Delete(f.Keywords, at, at+1)
		case change.ID != "":
			change.apply(&f.Keywords[at])
		case !change.Destroy && change.Keyword != nil && *change.Keyword != "": // forms send their empty rows
			f.Keywords = append(f.Keywords, social.FilterKeyword{})
			change.apply(&f.Keywords[len(f.Keywords)-1])
		}
	}
	patch, err := c.rulePatch()
	if err != nil {
		return err
	}
	patch.Title, patch.Action = in.Title, in.Action
	return c.f.Filters.Apply(f, patch)
}

func keywordAt(f social.ContentFilter, id string) int {
	return slices.IndexFunc(f.Keywords, func(k social.FilterKeyword) bool { return k.ID == id })
}

func postAt(f social.ContentFilter, id string) int {
	return slices.IndexFunc(f.Posts, func(p social.FilteredPost) bool { return p.ID == id })
}

func noFilterPart(what, id string) error {
	return social.Errorf(social.NotFound, "your filters have no %s %.40q", what, id)
}

// filterPart is a kind of entry in filters: at finds one by its id.
type filterPart struct {
	name string
	at   func(f social.ContentFilter, id string) int
}

var keywordPart, statusPart = filterPart{"keyword", keywordAt}, filterPart{"status", postAt}

// findPart returns the filter that contains the entry in the path, and the entry's index.
func (c *call) findPart(part filterPart) (social.ContentFilter, int, error) {
	f, err := c.f.Filters.Find(c.ctx, c.who, func(f social.ContentFilter) bool { return part.at(f, c.id()) >= 0 })
	if social.KindOf(err) == social.NotFound {
		err = noFilterPart(part.name, c.id())
	}
	return f, part.at(f, c.id()), err
}

// editPart is like findPart, but returns the filter after edit has changed it.
func (c *call) editPart(part filterPart, edit func(f *social.ContentFilter, at int) error) (social.ContentFilter, int, error) {
	f, at, err := c.findPart(part)
	if err != nil {
		return f, at, err
	}
	f, err = c.f.Filters.Edit(c.ctx, c.who, f.ID, func(f *social.ContentFilter) error {
		if at = part.at(*f, c.id()); at < 0 {
			return noFilterPart(part.name, c.id())
		}
		return edit(f, at)
	})
	return f, at, err
}

func keywordOf(f social.ContentFilter, at int, err error) (any, error) {
	if err != nil {
		return nil, err
	}
	return f.Keywords[at], nil
}

func (c *call) editKeyword(f *social.ContentFilter, at int) error {
	var in keywordParams
	err := c.bind(&in)
	in.apply(&f.Keywords[at])
	return err
}

func removeKeyword(f *social.ContentFilter, at int) error {
	f.Keywords = slices.Delete(f.Keywords, at, at+1)
	return nil
}

func (f *Front) filterKeywordRoutes() {
	f.handle("POST /api/v2/filters/{id}/keywords", member, writeFilters, func(c *call) (any, error) {
		changed, err := f.Filters.Edit(c.ctx, c.who, c.id(), func(f *social.ContentFilter) error {
			f.Keywords = append(f.Keywords, social.FilterKeyword{})
			return c.editKeyword(f, len(f.Keywords)-1)
		})
		return keywordOf(changed, len(changed.Keywords)-1, err)
	})
	f.handle("GET /api/v2/filters/keywords/{id}", member, readFilters, func(c *call) (any, error) { return keywordOf(c.findPart(keywordPart)) })
	for _, method := range updates {
		f.handle(method+" /api/v2/filters/keywords/{id}", member, writeFilters, func(c *call) (any, error) {
			return keywordOf(c.editPart(keywordPart, c.editKeyword))
		})
	}
	f.handle("DELETE /api/v2/filters/keywords/{id}", member, writeFilters, func(c *call) (any, error) {
		_, _, err := c.editPart(keywordPart, removeKeyword)
		return nil, err
	})
}

func (f *Front) filterStatusRoutes() {
	f.handle("POST /api/v2/filters/{id}/statuses", member, writeFilters, func(c *call) (any, error) {
		if c.param("status_id") == "" {
			return nil, social.InvalidField("status_id", "is required")
		}
		p, err := f.Posts.Subject(c.ctx, c.who, c.param("status_id"))
		if err != nil {
			return nil, err
		}
		changed, err := f.Filters.Edit(c.ctx, c.who, c.id(), func(f *social.ContentFilter) error {
			f.Posts = append(f.Posts, social.FilteredPost{Post: p.ID})
			return nil
		})
		if err != nil {
			return nil, err
		}
		at := slices.IndexFunc(changed.Posts, func(entry social.FilteredPost) bool { return entry.Post == p.ID })
		return renderFilter(changed).Statuses[at], nil
	})
	f.handle("GET /api/v2/filters/statuses/{id}", member, readFilters, func(c *call) (any, error) {
		found, at, err := c.findPart(statusPart)
		if err != nil {
			return nil, err
		}
		return renderFilter(found).Statuses[at], nil
	})
	f.handle("DELETE /api/v2/filters/statuses/{id}", member, writeFilters, func(c *call) (any, error) {
		var removed filterStatus
		_, _, err := c.editPart(statusPart, func(f *social.ContentFilter, at int) error {
			removed, f.Posts = renderFilter(*f).Statuses[at], slices.Delete(f.Posts, at, at+1)
			return nil
		})
		return removed, err
	})
}
