package integrations_test

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
)

// TestChangeFeedConsumerConvergesWithCluster holds while nodes crash and restart, and the consumer
// switches between them.
func TestChangeFeedConsumerConvergesWithCluster(t *testing.T) {
	t.Parallel()
	rough := simcluster.LAN
	rough.Loss, rough.MaxDelay = 0.05, 50*time.Millisecond
	simcluster.Simulate(t, 4, rough, func(s *simcluster.Simulation) {
		random := rand.New(rand.NewPCG(1, 2))
		var people []*simcluster.Account
		for i := range 6 {
			people = append(people, s.SignUp(i%4, fmt.Sprint("person", i)))
		}
		var acting sync.WaitGroup
		for i, who := range people {
			seed := random.Uint64()
			acting.Go(func() { actRandomly(s, i, who, people, rand.New(rand.NewPCG(seed, 0))) })
		}
		f := s.Consumer()
		for i := range 12 {
			switch i {
			case 3:
				s.Crash(3)
			case 8:
				s.Start(3)
			}
			f.Read(i%3, 700*time.Millisecond)
		}
		acting.Wait()
		s.Converge()
		f.Read(1, 0)
		whole := s.Consumer()
		whole.Read(2, 0)
		if odd := f.Differs(whole); odd != "" {
			t.Errorf("who followed has not what there is: %s", odd)
		}
		if whole.Has("post") == 0 || whole.Has("follow") == 0 || whole.Has("user") != len(people) {
			t.Errorf("too little happened: %d posts, %d follows, %d accounts", whole.Has("post"), whole.Has("follow"), whole.Has("user"))
		}
		for _, who := range people {
			mine := slices.DeleteFunc(slices.Clone(f.Begun), func(id string) bool { return id[10:14] != who.ID[10:14] })
			if !slices.IsSorted(mine) {
				t.Errorf("posts of %s came in another order than they were made: %v", who.ID, mine)
			}
		}
	})
}

// actRandomly performs random actions as an account, on nodes that do not crash.
func actRandomly(s *simcluster.Simulation, i int, who *simcluster.Account, people []*simcluster.Account, random *rand.Rand) {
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
