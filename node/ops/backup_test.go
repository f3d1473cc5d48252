package ops_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/social"
	"grapevine/testnet/realnode"
	"grapevine/testnet/testenv"
)

// operatorAt returns an operator client for a node.
func operatorAt(t *testing.T, s realnode.Cluster, i int) *client.Client {
	t.Helper()
	secret, err := config.Config{SecretFile: s.Secret}.FindSecret()
	if err != nil {
		t.Fatal(err)
	}
	return client.New("http://"+s.Nodes[i].HTTP, client.WithToken(secret.OperatorToken()), client.WithSecrets(secret))
}

// socialState is the state of a cluster as its users see it.
type socialState struct {
	Users     []social.User
	Following map[string][]string
	Followers map[string][]string
	Posts     map[string][]social.Post
	Homes     map[string][]string
	Deleted   int // number of the given posts that are not found
}

// person is an account with its token.
type person struct {
	name, token string
}

func names(users []social.User) []string {
	out := []string{}
	for _, u := range users {
		out = append(out, u.Username)
	}
	slices.Sort(out)
	return out
}

// readSocialState reads the socialState from a node.
func readSocialState(ctx context.Context, api *client.Client, people []person, deleted []string) (socialState, error) {
	all := social.PageRequest{Limit: 100}
	s := socialState{Following: map[string][]string{}, Followers: map[string][]string{}, Posts: map[string][]social.Post{}, Homes: map[string][]string{}}
	var failed error
	note := func(err error) {
		failed = errors.Join(failed, err)
	}
	users, err := api.With(client.WithToken("")).Users(ctx, all)
	note(err)
	s.Users = users.Items
	for _, p := range people {
		mine := api.With(client.WithToken(p.token))
		following, err := mine.Following(ctx, "@"+p.name, all)
		note(err)
		followers, err := mine.Followers(ctx, "@"+p.name, all)
		note(err)
		posts, err := mine.UserPosts(ctx, "@"+p.name, all)
		note(err)
		home, err := mine.Home(ctx, all)
		note(err)
		s.Following[p.name], s.Followers[p.name], s.Posts[p.name] = names(following.Items), names(followers.Items), posts.Items
		for _, post := range home.Items {
			s.Homes[p.name] = append(s.Homes[p.name], post.ID)
		}
	}
	for _, id := range deleted {
		if _, err := api.With(client.WithToken("")).GetPost(ctx, id); client.StatusOf(err) == 404 {
			s.Deleted++
		}
	}
	return s, failed
}

// populate creates five users with posts and follows, and then edits or deletes some of these.
func populate(t *testing.T, s realnode.Cluster) (people []person, deleted []string) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	for i := range 5 {
		name := fmt.Sprintf("user_%d", i)
		account, err := operatorAt(t, s, i%len(s.Nodes)).SignUp(t.Context(), client.SignUp{Username: name, Password: "a long password"})
		must(err)
		people = append(people, person{name, account.Session.Token})
	}
	as := func(i int) *client.Client {
		return operatorAt(t, s, i%len(s.Nodes)).With(client.WithToken(people[i].token))
	}
	for i := range people {
		for j := range people {
			if i != j {
				must(as(i).Follow(t.Context(), "@"+people[i].name, "@"+people[j].name))
			}
		}
	}
	must(as(0).Unfollow(t.Context(), "@user_0", "@user_1"))
	for n := range 15 {
		post, err := as(n%5).Post(t.Context(), client.NewPost{Text: fmt.Sprintf("post %d", n)})
		must(err)
		switch n % 4 {
		case 0:
			_, err = as(n%5).EditPost(t.Context(), post.ID, client.PostPatch{Text: "edited"})
		case 1:
			err = as(n%5).DeletePost(t.Context(), post.ID)
			deleted = append(deleted, post.ID)
		}
		must(err)
	}
	return people, deleted
}

// awaitSocialState waits until a node shows the wanted state.
func awaitSocialState(t *testing.T, api *client.Client, people []person, deleted []string, want socialState) {
	t.Helper()
	deadline := time.Now().Add(30 * time.Second)
	for {
		got, err := readSocialState(t.Context(), api, people, deleted)
		if err == nil && reflect.DeepEqual(got, want) {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("the node shows, with %v,\n%+v\nand should show\n%+v", err, got, want)
		}
		time.Sleep(20 * time.Millisecond) // polling interval
	}
}

// settled waits until fan-out is complete and all nodes show the same state.
func settled(t *testing.T, s realnode.Cluster, people []person, deleted []string) socialState {
	t.Helper()
	deadline := time.Now().Add(30 * time.Second)
	for {
		first, err := readSocialState(t.Context(), operatorAt(t, s, 0), people, deleted)
		same := err == nil && len(first.Users) == len(people) && first.Deleted == len(deleted) &&
			slices.Equal(first.Followers["user_1"], []string{"user_2", "user_3", "user_4"})
		for _, p := range people {
			posts := len(first.Posts[p.name])
			for _, followed := range first.Following[p.name] {
				posts += len(first.Posts[followed])
			}
			same = same && len(first.Posts[p.name]) > 0 && len(first.Homes[p.name]) == posts
		}
		for i := range s.Nodes {
			other, err := readSocialState(t.Context(), operatorAt(t, s, i), people, deleted)
			same = same && err == nil && reflect.DeepEqual(first, other)
		}
		if same {
			return first
		}
		if time.Now().After(deadline) {
			t.Fatalf("the cluster does not settle: %+v, %v", first, err)
		}
		time.Sleep(50 * time.Millisecond) // polling interval
	}
}

// load publishes posts until it is stopped.
func load(t *testing.T, api *client.Client) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for n := 0; ctx.Err() == nil; n++ {
			if _, err := api.Post(ctx, client.NewPost{Text: fmt.Sprint("load ", n)}); err != nil && ctx.Err() == nil {
				t.Errorf("posting during the backup: %v", err)
				return
			}
		}
	}()
	return func() {
		cancel()
		<-ended
	}
}

func TestABackupUnderLoadRestoresIntoClustersOfOtherSizes(t *testing.T) {
	t.Parallel()
	old := realnode.StartCluster(t, 3, 4, "")
	people, deleted := populate(t, old)
	want := settled(t, old, people, deleted)

	writer, err := operatorAt(t, old, 1).SignUp(t.Context(), client.SignUp{Username: "writer", Password: "a long password"})
	if err != nil {
		t.Fatal(err)
	}
	stop := load(t, operatorAt(t, old, 1).With(client.WithToken(writer.Session.Token)))
	f, err := os.Create(filepath.Join(t.TempDir(), "backup"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	summary, err := operatorAt(t, old, 2).BackUp(t.Context(), f, client.BackupOptions{}, nil)
	stop()
	if err != nil {
		t.Fatal(err)
	}
	if !summary.Whole() || summary.Partitions != 16 || summary.Rows == 0 {
		t.Errorf("the backup holds %+v", summary)
	}

	for _, size := range []struct{ nodes, bits int }{{1, 8}, {5, 2}} {
		t.Run(fmt.Sprintf("%d nodes", size.nodes), func(t *testing.T) {
			fresh := realnode.StartCluster(t, size.nodes, size.bits, old.Secret)
			if _, err := operatorAt(t, fresh, 0).RestoreAll(t.Context(), f, false, nil); err != nil {
				t.Fatal(err)
			}
			wanted := want
			var page client.UsersPage
			testenv.Await(t, "every partition answers with its users", func() (all bool) {
				page, _ = operatorAt(t, fresh, 0).With(client.WithToken("")).Users(t.Context(), social.PageRequest{Limit: 100})
				return len(page.Items) == len(want.Users)+1
			})
			wanted.Users = page.Items // includes the writer's account
			for i := range fresh.Nodes {
				awaitSocialState(t, operatorAt(t, fresh, i), people, deleted, wanted)
			}
			login := client.Login{Username: "user_3", Password: "a long password"}
			session, err := operatorAt(t, fresh, size.nodes-1).LogIn(t.Context(), login)
			if err != nil || session.User.Username != "user_3" {
				t.Errorf("logging in with the old password: %+v, %v", session, err)
			}

			// A second restore is rejected, and with resume it has no effect.
			if _, err := operatorAt(t, fresh, 0).RestoreAll(t.Context(), f, false, nil); client.StatusOf(err) != 409 {
				t.Errorf("restoring into a cluster that has users: %v", err)
			}
			if _, err := operatorAt(t, fresh, 0).RestoreAll(t.Context(), f, true, nil); err != nil {
				t.Errorf("resuming: %v", err)
			}
			awaitSocialState(t, operatorAt(t, fresh, 0), people, deleted, wanted)
		})
	}
}
