package main

import (
	"fmt"
	"net/http"
	"testing"

	"grapevine/node/client"
	"grapevine/testnet/simcluster"
)

func TestANodeWithoutFlagsLimitsTheSignUpsOfOneAddressOnTheInternet(t *testing.T) {
	t.Parallel()
	onSite(t, simcluster.Layout{Nodes: 1}, func(s *simulatedSite) {
		signUp := func(i int) (client.SignedUp, error) {
			n := client.SignUp{Username: fmt.Sprint("user_", i), Password: simcluster.Password}
			return s.As(simcluster.Visitor, 0).SignUp(s.T.Context(), n)
		}
		for i := range 30 {
			s.Succeeds(signUp(i))
		}
		s.Refused(http.StatusTooManyRequests, "too many sign-ups")(signUp(30))
	})
}
