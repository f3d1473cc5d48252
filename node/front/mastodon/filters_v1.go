package mastodon

import (
	"time"

	"grapevine/services/social"
)

// oldFilter is Mastodon's V1::Filter: one keyword, with the rule of its filter.
type oldFilter struct {
	ID           string                 `json:"id"`
	Phrase       string                 `json:"phrase"`
	WholeWord    bool                   `json:"whole_word"`
	Context      []social.FilterContext `json:"context"`
	ExpiresAt    *time.Time             `json:"expires_at"`
	Irreversible bool                   `json:"irreversible"`
}

func renderOldFilter(f social.ContentFilter, k social.FilterKeyword) oldFilter {
	return oldFilter{
		ID: k.ID, Phrase: k.Keyword, WholeWord: k.WholeWord, Context: f.Contexts, ExpiresAt: f.ExpiresAt, Irreversible: f.Action == social.FilterHide,
	}
}

func oldFilterOf(f social.ContentFilter, at int, err error) (any, error) {
	if err != nil {
		return nil, err
	}
	return renderOldFilter(f, f.Keywords[at]), nil
}

func (f *Front) oldFilterRoutes() {
	f.handle("GET /api/v1/filters", member, readFilters, func(c *call) (any, error) {
		stored, err := f.Filters.List(c.ctx, c.who)
		var all []oldFilter
		for _, one := range stored {
			for _, k := range one.Keywords {
				all = append(all, renderOldFilter(one, k))
			}
		}
		return all, err
	})
	f.handle("POST /api/v1/filters", member, writeFilters, func(c *call) (any, error) {
		if c.param("phrase") == "" {
			return nil, social.InvalidField("phrase", "is required")
		}
		made, err := f.Filters.CreateWith(c.ctx, c.who, "", func(f *social.ContentFilter) error {
			f.Keywords = []social.FilterKeyword{{}}
			return c.editOldFilter(f, 0)
		})
		return oldFilterOf(made, 0, err)
	})
	f.handle("GET /api/v1/filters/{id}", member, readFilters, func(c *call) (any, error) { return oldFilterOf(c.findPart(keywordPart)) })
	for _, method := range updates {
		f.handle(method+" /api/v1/filters/{id}", member, writeFilters, func(c *call) (any, error) {
			return oldFilterOf(c.editPart(keywordPart, c.editOldFilter))
		})
	}
	f.handle("DELETE /api/v1/filters/{id}", member, writeFilters, func(c *call) (any, error) {
		left, _, err := c.editPart(keywordPart, removeKeyword)
		if err == nil && len(left.Keywords)+len(left.Posts) == 0 { // an empty filter would be unreachable through this API
			err = f.Filters.Delete(c.ctx, c.who, left.ID)
		}
		return nil, err
	})
}

// editOldFilter applies the request's changes to a keyword and its filter.
func (c *call) editOldFilter(f *social.ContentFilter, at int) error {
	var in struct {
		Phrase       *string `param:"phrase"`
		WholeWord    *bool   `param:"whole_word"`
		Irreversible *bool   `param:"irreversible"`
	}
	if err := c.bind(&in); err != nil {
		return err
	}
	patch, err := c.rulePatch()
	if err != nil {
		return err
	}
	if len(f.Keywords) == 1 && f.Title == f.Keywords[0].Keyword {
		patch.Title = in.Phrase
	}
	switch {
	case in.Irreversible == nil:
	case *in.Irreversible:
		f.Action = social.FilterHide
	case f.Action == social.FilterHide:
		f.Action = social.FilterWarn
	}
	keywordParams{Keyword: in.Phrase, WholeWord: in.WholeWord}.apply(&f.Keywords[at])
	return c.f.Filters.Apply(f, patch)
}
