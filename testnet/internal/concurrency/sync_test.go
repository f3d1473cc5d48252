package concurrency_test

import (
	"net/http/httptest"
	"testing"
)

// The services make these writes like any other. Their families ask for all owners.
func TestRestrictionsReachAllOwnersBeforeTheResponse(t *testing.T) {
	t.Parallel()
	withCluster(t, 0, func(c *cluster) {
		for _, request := range []string{
			`PUT /v1/users/$me/blocks/$other`, `PUT /v1/users/$me/mutes/$other`, `PATCH /v1/users/$me {"locked":true}`,
			`DELETE /v1/posts/$post`, `DELETE /v1/posts/$post/quotes/$quote`, `PUT /v1/channels/$channel/members/$other`,
			addStaffNote, `admin: POST /v1/moderation/announcements {"text":"news"}`,
		} {
			c.play(request, func(s *scene) {
				w, r := httptest.NewRecorder(), s.prepare(request)
				c.settle()
				c.nodes[0].Handler().ServeHTTP(w, r)
				if copies := w.Header().Get("Grapevine-Copies"); copies != "3" {
					s.fail("status %d with %q copies, want 3", w.Code, copies)
				}
			})
		}
	})
}
