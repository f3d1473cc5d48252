package simcluster

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"grapevine/node/client"
)

// PostPage is a page of posts.
type PostPage struct {
	Items []struct {
		ID   string `json:"id"`
		Text string `json:"text"`
	} `json:"items"`
}

// Texts returns the texts of the posts.
func (p PostPage) Texts() []string {
	var out []string
	for _, item := range p.Items {
		out = append(out, item.Text)
	}
	return out
}

// HomeShows waits until a home timeline on a node shows exactly these texts,
// newest first.
func (s *Simulation) HomeShows(i int, who *Account, texts ...string) {
	s.T.Helper()
	s.Eventually(fmt.Sprintf("node %d shows home", i), func() error {
		var home PostPage
		s.Expect(http.StatusOK, i, who, "GET", "/v1/timelines/home", nil, &home)
		if !slices.Equal(home.Texts(), texts) {
			return fmt.Errorf("home is %q, want %q", home.Texts(), texts)
		}
		return nil
	})
}

// AppSees returns the ids of the items that the Mastodon API lists on a node.
func (s *Simulation) AppSees(i int, who *Account, path string) (ids []string) {
	s.T.Helper()
	var items []struct{ ID string }
	s.Expect(http.StatusOK, i, who, "GET", path, nil, &items)
	for _, item := range items {
		ids = append(ids, item.ID)
	}
	return ids
}

// listed is the usernames in a list.
type listed struct {
	Items []struct {
		Username string `json:"username"`
		User     struct {
			Username string `json:"username"`
		} `json:"user"`
	} `json:"items"`
}

func (n listed) all() []string {
	out := []string{}
	for _, item := range n.Items {
		out = append(out, item.Username+item.User.Username)
	}
	slices.Sort(out)
	return out
}

// Lists waits until a list on a node names exactly these users.
func (s *Simulation) Lists(i int, who *Account, path string, want ...string) {
	s.T.Helper()
	s.Eventually(fmt.Sprintf("node %d lists %s", i, path), func() error {
		var got listed
		s.Expect(http.StatusOK, i, who, "GET", path, nil, &got)
		slices.Sort(want)
		if !slices.Equal(got.all(), want) {
			return fmt.Errorf("%q, want %q", got.all(), want)
		}
		return nil
	})
}

// ListsEverywhere is like lists, on all nodes.
func (s *Simulation) ListsEverywhere(who *Account, path string, want ...string) {
	s.T.Helper()
	for i := range s.Nodes {
		s.Lists(i, who, path, want...)
	}
}

// CheckVerdict returns an error unless the first sentence of an explanation begins with want.
func CheckVerdict(e client.Explanation, want string) error {
	if len(e.Verdict) == 0 || !strings.HasPrefix(e.Verdict[0], want) {
		return fmt.Errorf("%s: %q, want %q", e.ID, e.Verdict, want)
	}
	return nil
}

// Reads waits until a list of posts on a node has exactly these texts, newest first.
func (s *Simulation) Reads(i int, who *Account, path string, want ...string) {
	s.T.Helper()
	s.Eventually(fmt.Sprintf("node %d shows %s", i, path), func() error {
		var posts PostPage
		s.Expect(http.StatusOK, i, who, "GET", path, nil, &posts)
		if got := posts.Texts(); !slices.Equal(got, want) {
			return fmt.Errorf("%q, want %q", got, want)
		}
		return nil
	})
}

// SearchPage is a page of search results.
type SearchPage struct {
	Items []struct {
		Post struct {
			ID   string `json:"id"`
			Text string `json:"text"`
		} `json:"post"`
		Highlight string `json:"highlight"`
	} `json:"items"`
	Next   string `json:"next"`
	Shards struct {
		Asked    int `json:"asked"`
		Answered int `json:"answered"`
	} `json:"shards"`
}

// Finds waits until a search on a node finds exactly these texts, newest first, in
// all partitions.
func (s *Simulation) Finds(i int, who *Account, q string, texts ...string) {
	s.T.Helper()
	s.Eventually(fmt.Sprintf("node %d finds %q", i, q), func() error {
		var page SearchPage
		if code := s.Do(i, who, "GET", "/v1/search?sort=newest&q="+url.QueryEscape(q), nil, &page); code != http.StatusOK {
			return fmt.Errorf("status %d", code) // no node has an index yet
		}
		got := []string{}
		for _, item := range page.Items {
			got = append(got, item.Post.Text)
		}
		if !slices.Equal(got, texts) && len(got)+len(texts) > 0 || page.Shards.Answered != page.Shards.Asked {
			return fmt.Errorf("%q of %+v, want %q", got, page.Shards, texts)
		}
		return nil
	})
}
