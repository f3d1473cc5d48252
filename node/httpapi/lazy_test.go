package httpapi

import (
	"os"
	"slices"
	"sync"
	"testing"
)

func TestOperationsCanBeRegisteredInAnyOrderWhileOthersServe(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	var requests sync.WaitGroup
	for _, register := range slices.Backward(a.lazy.operations) {
		requests.Go(func() {
			if reply := send(a, "POST", "/v1/sessions", `{"username":1}`); reply.Code != 422 {
				t.Errorf("an invalid body got %d %s", reply.Code, reply.Body)
			}
		})
		register()
	}
	requests.Wait()
	committed, err := os.ReadFile("openapi.json")
	if err != nil || send(a, "GET", "/openapi.json", "").Body.String() != string(committed) {
		t.Errorf("the document differs from openapi.json: %v", err)
	}
}
