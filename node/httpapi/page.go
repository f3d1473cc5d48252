package httpapi

import (
	"encoding/json/jsontext"
	"net/http"
	"reflect"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/services/social"
	"grapevine/store"
)

// rawReply is JSON that its handler has encoded.
type rawReply struct {
	Body []byte

	isPage     bool
	next, prev string // cursors that complete adds to Body
}

func raw(body []byte) *rawReply { return &rawReply{Body: body} }

// objectEnd is the suffix of the body of every rawReply with cursors.
const objectEnd = "}\n"

// rawPage returns a page, encoded up to objectEnd and without its cursors.
func rawPage(body []byte, next, prev string) *rawReply {
	r := raw(append(body, objectEnd...))
	r.isPage, r.next, r.prev = true, next, prev
	return r
}

// replies documents the JSON of an operation that returns a rawReply.
func replies[T any](a *api, op huma.Operation) huma.Operation {
	if op.DefaultStatus == 0 {
		op.DefaultStatus = http.StatusOK
	}
	schema := a.huma.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[T](), true, "")
	successOf(&op).Content = map[string]*huma.MediaType{"application/json": {Schema: schema}}
	return op
}

// Paging is the input of every list. It is exported, like all embedded inputs, because huma
// ignores unexported ones.
type Paging struct {
	Limit  int    `query:"limit" minimum:"1" maximum:"100" default:"40" doc:"The maximum number of items on the page."`
	Cursor string `query:"cursor" maxLength:"2048" doc:"The next value of the previous page or, for lists of posts, the prev value of the following one."`
}

func (p Paging) pageRequest() social.PageRequest {
	return social.PageRequest{Cursor: p.Cursor, Limit: p.Limit}
}

// pageReply is a page that huma encodes.
type pageReply[T any] struct{ Body social.Page[T] }

func page[T any](p social.Page[T], err error) (*pageReply[T], error) {
	return &pageReply[T]{p}, err
}

// whole returns a complete list as one page.
func whole[T any](items []T, err error) (*pageReply[T], error) {
	return page(social.Page[T]{Items: items}, err)
}

// gatheredReply is a page that was gathered from all partitions.
type gatheredReply[T any] struct{ Body apitypes.Gathered[T] }

func gathered[T any](p social.Page[T], shards store.Coverage, err error) (*gatheredReply[T], error) {
	return &gatheredReply[T]{apitypes.Gathered[T]{Page: p, Shards: shards}}, err
}

// bodyReply is a single value that huma encodes.
type bodyReply[T any] struct{ Body T }

func with[T any](body T, err error) (*bodyReply[T], error) { return &bodyReply[T]{body}, err }

// marshalPage encodes an object that embeds a page.
func marshalPage[T any](p *social.Page[T], whole any) (*rawReply, error) {
	next, prev := p.Next, p.Prev
	p.Next, p.Prev = "", ""
	b, err := social.JSON(whole)
	if err != nil {
		return nil, err
	}
	return rawPage(b[:len(b)-1], next, prev), nil
}

// appendText appends a string member to an object that already has one, unless the string
// is empty.
func appendText(b []byte, name, text string) []byte {
	if text == "" {
		return b
	}
	b, _ = jsontext.AppendQuote(append(b, `,"`+name+`":`...), text) // replaces invalid UTF-8
	return b
}
