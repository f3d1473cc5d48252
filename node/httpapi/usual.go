package httpapi

import (
	"bytes"
	"context"
	"net/http"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	strict "github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"grapevine/node/client"
	"grapevine/services/social"
)

// registerUsual is register for the operations that apps call most, where huma's reflection would be
// a twentieth of the work. Read fills in the input of a request in its usual form, as huma would. It
// refuses nothing: if it returns false, huma has the request.
func registerUsual[I, O any, R interface {
	*O
	send(*exchange) error
}](a *api, need access, op huma.Operation, read func(*exchange, *I) bool, h func(context.Context, *I) (*O, error)) {
	run := handling(a, &op, h)
	op.Middlewares = huma.Middlewares{func(ctx huma.Context, next func(huma.Context)) {
		x, in := exchangeOf(ctx.Context()), new(I)
		if !read(x, in) {
			next(ctx)
			return
		}
		out, err := run(ctx.Context(), in)
		if err == nil {
			err = R(out).send(x)
		}
		if err != nil {
			writeFault(x, x.faultOf(err))
		}
	}}
	register(a, need, op, h)
}

// unfiltered reads a request for a page of posts that has at most a limit and a cursor, in this order.
func unfiltered(x *exchange, in *PostFilter) bool {
	const maxCursor = 2048
	query := x.r.URL.RawQuery
	in.Limit = social.DefaultPage
	if limit, ok := strings.CutPrefix(query, "limit="); ok {
		limit, query, _ = strings.Cut(limit, "&")
		n, _ := strconv.ParseUint(limit, 10, 16) // out of range if it fails
		in.Limit = int(n)
	}
	cursor, named := strings.CutPrefix(query, "cursor=")
	in.Cursor = cursor
	return (named || query == "") && len(cursor) <= maxCursor && !strings.ContainsAny(cursor, "&%+=") && in.Limit >= 1 && in.Limit <= social.MaxPage
}

// written reads a new post or reply that has a text, and nothing attached.
func written(x *exchange, in *NewPostInput) bool {
	const maxKey, maxID = 128, 26
	post := &in.Body.NewPost
	if x.r.Header.Get("Content-Type") != "application/json" || !textAlone(x.body, post) && !textAndMore(x.body, post) {
		return false
	}
	in.Key = x.r.Header.Get(client.HeaderIdempotency)
	return post.Text != "" && len(post.Text) <= social.MaxText && len(post.ReplyTo) <= maxID && len(in.Key) <= maxKey
}

// textAlone reads an object of one member, without spaces between its parts.
func textAlone(body []byte, into *client.NewPost) bool {
	quoted, begun := bytes.CutPrefix(body, []byte(`{"text":`))
	quoted, ended := bytes.CutSuffix(quoted, []byte("}"))
	if !begun || !ended || bytes.Contains(quoted, []byte(`","`)) {
		return false
	}
	text, err := jsontext.AppendUnquote(nil, quoted)
	into.Text = string(text)
	return err == nil
}

func textAndMore(body []byte, into *client.NewPost) bool {
	var post struct {
		Text       string             `json:"text"`
		ReplyTo    string             `json:"reply_to"`
		Visibility *social.Visibility `json:"visibility"`
	}
	if strict.Unmarshal(body, &post, exactMembers) != nil {
		return false
	}
	if v := post.Visibility; v != nil {
		if into.Visibility = *v; *v != social.Public && *v != social.Followers && *v != social.Direct {
			return false
		}
	}
	into.Text, into.ReplyTo = post.Text, post.ReplyTo
	return true
}

func (r *rawReply) send(x *exchange) error {
	x.send(http.StatusOK, r.Body)
	return nil
}

func (r *createPostReply) send(x *exchange) error {
	body, err := social.JSON(r.Body)
	if err != nil {
		return err
	}
	h := x.Header()
	h["Content-Type"], h["Location"] = jsonType, []string{r.Location}
	x.send(r.Status, append(body, '\n'))
	return nil
}

func (x *exchange) send(status int, body []byte) {
	x.WriteHeader(status)
	_, _ = x.Write(body) // fails only if the client went away
}
