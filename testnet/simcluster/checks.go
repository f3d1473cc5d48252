package simcluster

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"grapevine/node/client"
	"grapevine/services/social"
)

// ErrorOf returns the error among the results of a call.
func ErrorOf(results ...any) error {
	err, _ := results[len(results)-1].(error)
	return err
}

// Succeeds fails the test if the results of a call contain an error.
func (c *Cluster) Succeeds(results ...any) {
	c.T.Helper()
	if err := ErrorOf(results...); err != nil {
		c.T.Fatal(err)
	}
}

// Refused returns a function like Succeeds, for a call that must fail with the given status and
// message.
func (c *Cluster) Refused(status int, says string) func(results ...any) {
	return func(results ...any) {
		c.T.Helper()
		if err := ErrorOf(results...); client.StatusOf(err) != status || !strings.Contains(err.Error(), says) {
			c.T.Fatalf("got %v, want %d with %q", err, status, says)
		}
	}
}

// Equal checks that the formatted values equal want.
func (c *Cluster) Equal(want string, got ...any) {
	c.T.Helper()
	if is := strings.TrimSpace(fmt.Sprintln(got...)); is != want {
		c.T.Errorf("got %q, want %q", is, want)
	}
}

// Shows waits until a list of posts on a node holds exactly these, in this order.
func (c *Cluster) Shows(i int, who *Account, path string, want ...string) {
	c.T.Helper()
	c.Eventually(fmt.Sprintf("node %d shows %s", i, path), func() error {
		var p social.Page[social.Post]
		c.Expect(http.StatusOK, i, who, "GET", path, nil, &p)
		var got []string
		for _, post := range p.Items {
			got = append(got, post.ID)
		}
		if !slices.Equal(got, want) {
			return fmt.Errorf("%v, want %v", got, want)
		}
		return nil
	})
}

// Counts waits until a post on a node has these counts.
func (c *Cluster) Counts(i int, who *Account, id string, want social.PostCounts) {
	c.T.Helper()
	c.Eventually(fmt.Sprintf("node %d counts %+v", i, want), func() error {
		var p social.Post
		c.Expect(http.StatusOK, i, who, "GET", "/v1/posts/"+id, nil, &p)
		if p.Counts == nil || *p.Counts != want {
			return fmt.Errorf("counts are %+v", p.Counts)
		}
		return nil
	})
}
