package node_test

import (
	"net/http"
	"testing"

	"grapevine/testnet/simcluster"
)

func TestMetricsReportHitsAndSizeOfEachCache(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 1, simcluster.LAN, func(s *simcluster.Simulation) {
		caches := []string{"tokens", "posts", "post_counts", "blocks", "relation_counts", "followers", "encoded_posts"}
		for _, cache := range caches {
			for _, figure := range []string{"hits_total", "misses_total", "evictions_total", "entries", "bytes"} {
				if s.CacheMetric(0, figure, cache) != 0 {
					s.T.Errorf("%s of %s is %v on a fresh node", figure, cache, s.CacheMetric(0, figure, cache))
				}
			}
		}
		ada := s.SignUp(0, "ada")
		post := s.Post(0, ada, "a grape")
		for range 3 {
			s.Expect(http.StatusOK, 0, nil, "GET", "/v1/posts/"+post, nil, nil)
		}
		hits, misses := s.CacheMetric(0, "hits_total", "posts"), s.CacheMetric(0, "misses_total", "posts")
		if hits < 2 || misses < 1 || s.CacheMetric(0, "entries", "posts") != 1 || s.CacheMetric(0, "bytes", "posts") < 100 {
			s.T.Errorf("%v hits, %v misses, %v entries", hits, misses, s.CacheMetric(0, "entries", "posts"))
		}
		s.Expect(http.StatusNoContent, 0, ada, "DELETE", "/v1/posts/"+post, nil, nil)
		if s.CacheMetric(0, "hits_total", "tokens") < 1 || s.CacheMetric(0, "entries", "tokens") != 1 {
			s.T.Errorf("of one token that was used again, %v hits and %v entries",
				s.CacheMetric(0, "hits_total", "tokens"), s.CacheMetric(0, "entries", "tokens"))
		}
		s.Expect(http.StatusNotFound, 0, nil, "GET", "/v1/posts/"+post, nil, nil)
		if hits, misses := s.CacheMetric(0, "hits_total", "rows"), s.CacheMetric(0, "misses_total", "rows"); hits < 1 || misses < 1 {
			s.T.Errorf("the row cache has %v hits and %v misses", hits, misses)
		}
	})
}
