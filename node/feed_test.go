package node_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/integrations/changes"
	"grapevine/services/social"
)

// follower is a change feed consumer that stores the objects it receives.
type follower struct {
	s       *simulation
	token   string
	cursor  string
	objects map[string]string // by type and id
	begun   []string          // the posts, in order of first arrival
	lines   string            // all lines received
}

func (s *simulation) follower() *follower {
	return &follower{s: s, token: config.Secret{1}.OperatorToken(), cursor: client.Beginning, objects: map[string]string{}}
}

// publicFollower returns a follower whose key is limited to public data.
func (s *simulation) publicFollower() *follower {
	f := s.follower()
	f.token = mustValue(changes.NewKeys(config.Secret{1}.Key(changes.KeyPurpose)).Encode(changes.Key{Application: "website", Public: true, Until: time.Now().AddDate(0, 1, 0)}))
	return f
}

// read consumes changes from a node for the duration d or, if d is 0, until it has caught up.
func (f *follower) read(node int, d time.Duration) {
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
	f.lines += w.Body.String()
	for line := range bytes.Lines(w.Body.Bytes()) {
		var c social.Change
		if err := json.Unmarshal(line, &c); err != nil {
			f.s.T.Fatalf("%s: %v", line, err)
		}
		f.take(c)
	}
}

func (f *follower) take(c social.Change) {
	f.cursor = c.Cursor
	switch name := c.Type + " " + c.ID; c.Op {
	case social.OpPut:
		if _, known := f.objects[name]; !known && c.Type == social.TypePost && !slices.Contains(f.begun, c.ID) {
			f.begun = append(f.begun, c.ID)
		}
		f.objects[name] = string(c.Object)
	case social.OpDelete:
		delete(f.objects, name)
	case social.OpReset:
		var span social.Span
		if err := json.Unmarshal(c.Object, &span); err != nil {
			f.s.T.Fatal(err)
		}
		maps.DeleteFunc(f.objects, func(name, _ string) bool {
			_, id, _ := strings.Cut(name, " ")
			return span.From <= id[10:14] && id[10:14] <= span.To
		})
	}
}

// has returns the number of objects of a type.
func (f *follower) has(kind string) (n int) {
	for name := range f.objects {
		if strings.HasPrefix(name, kind+" ") {
			n++
		}
	}
	return n
}

// differs returns an object that differs between two followers or that only one has, or "" if there
// is none.
func (f *follower) differs(o *follower) string {
	for name, object := range f.objects {
		if o.objects[name] != object {
			return fmt.Sprintf("%s is\n%s\nand\n%s", name, object, o.objects[name])
		}
	}
	for name := range o.objects {
		if f.objects[name] == "" {
			return name + " is in one alone"
		}
	}
	return ""
}

// TestChangeFeedConsumerConvergesWithCluster holds while nodes crash and restart, and the consumer
// switches between them.
func TestChangeFeedConsumerConvergesWithCluster(t *testing.T) {
	t.Parallel()
	rough := lan
	rough.Loss, rough.MaxDelay = 0.05, 50*time.Millisecond
	simulate(t, 4, rough, func(s *simulation) {
		random := rand.New(rand.NewPCG(1, 2))
		var people []*account
		for i := range 6 {
			people = append(people, s.SignUp(i%4, fmt.Sprint("person", i)))
		}
		var acting sync.WaitGroup
		for i, who := range people {
			seed := random.Uint64()
			acting.Go(func() { s.actRandomly(i, who, people, rand.New(rand.NewPCG(seed, 0))) })
		}
		f := s.follower()
		for i := range 12 {
			switch i {
			case 3:
				s.Crash(3)
			case 8:
				s.Start(3)
			}
			f.read(i%3, 700*time.Millisecond)
		}
		acting.Wait()
		s.Converge()
		f.read(1, 0)
		whole := s.follower()
		whole.read(2, 0)
		if odd := f.differs(whole); odd != "" {
			t.Errorf("who followed has not what there is: %s", odd)
		}
		if whole.has("post") == 0 || whole.has("follow") == 0 || whole.has("user") != len(people) {
			t.Errorf("too little happened: %d posts, %d follows, %d accounts", whole.has("post"), whole.has("follow"), whole.has("user"))
		}
		for _, who := range people {
			mine := slices.DeleteFunc(slices.Clone(f.begun), func(id string) bool { return id[10:14] != who.ID[10:14] })
			if !slices.IsSorted(mine) {
				t.Errorf("posts of %s came in another order than they were made: %v", who.ID, mine)
			}
		}
	})
}

// actRandomly performs random actions as an account, on nodes that do not crash.
func (s *simulation) actRandomly(i int, who *account, people []*account, random *rand.Rand) {
	var posts []string
	for n := range 40 {
		at, other := random.IntN(3), people[random.IntN(len(people))]
		switch what := random.IntN(10); {
		case what < 5 || len(posts) == 0:
			var p social.Post
			if s.Do(at, who, "POST", "/v1/posts", client.NewPost{Text: fmt.Sprintf("%d of %d #grape", n, i)}, &p) == http.StatusCreated {
				posts = append(posts, p.ID)
			}
		case what == 5:
			s.Do(at, who, "DELETE", "/v1/posts/"+posts[random.IntN(len(posts))], nil, nil)
		case what == 6:
			s.Do(at, who, "PATCH", "/v1/posts/"+posts[random.IntN(len(posts))], map[string]string{"text": fmt.Sprint("edit ", n)}, nil)
		case what == 7:
			s.Do(at, who, "PUT", "/v1/users/me/following/"+other.ID, nil, nil)
		case what == 8:
			s.Do(at, who, "DELETE", "/v1/users/me/following/"+other.ID, nil, nil)
		default:
			s.Do(at, who, "PUT", "/v1/posts/"+posts[len(posts)-1]+"/like", nil, nil)
		}
		time.Sleep(time.Duration(5+random.IntN(200)) * time.Millisecond)
	}
}
