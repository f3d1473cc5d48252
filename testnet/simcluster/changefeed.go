package simcluster

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"time"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/integrations/changes"
	"grapevine/services/social"
	"grapevine/testnet/testenv"
)

// Consumer is a change feed consumer that stores the objects it receives.
type Consumer struct {
	s       *Simulation
	token   string
	cursor  string
	Objects map[string]string // by type and id
	Begun   []string          // the posts, in order of first arrival
	Lines   string            // all lines received
}

// Consumer returns a consumer with the operator token, at the beginning of the feed.
func (s *Simulation) Consumer() *Consumer {
	return &Consumer{s: s, token: config.Secret{1}.OperatorToken(), cursor: client.Beginning, Objects: map[string]string{}}
}

// PublicConsumer returns a consumer whose key is limited to public data.
func (s *Simulation) PublicConsumer() *Consumer {
	f := s.Consumer()
	f.token = testenv.Must(changes.NewKeys(config.Secret{1}.Key(changes.KeyPurpose)).Encode(changes.Key{Application: "website", Public: true, Until: time.Now().AddDate(0, 1, 0)}))
	return f
}

// Read consumes changes from a node for the duration d or, if d is 0, until it has caught up.
func (f *Consumer) Read(node int, d time.Duration) {
	f.s.T.Helper()
	target := "http://node/v1/changes?after=" + f.cursor
	ctx, cancel := context.WithTimeout(f.s.T.Context(), max(d, time.Minute))
	if d > 0 {
		ctx, cancel = context.WithTimeout(f.s.T.Context(), d)
	} else {
		target += "&until=now"
	}
	defer cancel()
	r := httptest.NewRequestWithContext(ctx, "GET", target, nil)
	r.Header.Set("Authorization", "Bearer "+f.token)
	r.Header.Set("Accept", "application/x-ndjson")
	w := httptest.NewRecorder()
	f.s.Nodes[node].Handler().ServeHTTP(w, r)
	if w.Code != http.StatusOK {
		f.s.T.Fatalf("node %d: %d %s", node, w.Code, w.Body)
	}
	if d == 0 && ctx.Err() != nil {
		f.s.T.Fatalf("node %d never had everything to tell", node)
	}
	f.Lines += w.Body.String()
	for line := range bytes.Lines(w.Body.Bytes()) {
		var c social.Change
		if err := json.Unmarshal(line, &c); err != nil {
			f.s.T.Fatalf("%s: %v", line, err)
		}
		f.take(c)
	}
}

func (f *Consumer) take(c social.Change) {
	f.cursor = c.Cursor
	switch name := c.Type + " " + c.ID; c.Op {
	case social.OpPut:
		if _, known := f.Objects[name]; !known && c.Type == social.TypePost && !slices.Contains(f.Begun, c.ID) {
			f.Begun = append(f.Begun, c.ID)
		}
		f.Objects[name] = string(c.Object)
	case social.OpDelete:
		delete(f.Objects, name)
	case social.OpReset:
		var span social.Span
		if err := json.Unmarshal(c.Object, &span); err != nil {
			f.s.T.Fatal(err)
		}
		maps.DeleteFunc(f.Objects, func(name, _ string) bool {
			_, id, _ := strings.Cut(name, " ")
			return span.From <= id[10:14] && id[10:14] <= span.To
		})
	}
}

// Has returns the number of objects of a type.
func (f *Consumer) Has(kind string) (n int) {
	for name := range f.Objects {
		if strings.HasPrefix(name, kind+" ") {
			n++
		}
	}
	return n
}

// Differs returns an object that differs between two consumers or that only one has, or "" if there
// is none.
func (f *Consumer) Differs(o *Consumer) string {
	for name, object := range f.Objects {
		if o.Objects[name] != object {
			return fmt.Sprintf("%s is\n%s\nand\n%s", name, object, o.Objects[name])
		}
	}
	for name := range o.Objects {
		if f.Objects[name] == "" {
			return name + " is in one alone"
		}
	}
	return ""
}
