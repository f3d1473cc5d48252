package federation_test

import (
	"testing"
	"time"
)

func TestAClockThatIsAnHourAheadMisdatesNothingFromOtherServers(t *testing.T) {
	inboundCases(t, sharded,
		func(w *inboundWorld) { // a minority, which processes half of the activities
			w.Nodes[1].Ahead.Store(int64(time.Hour))
			w.Nodes[2].Ahead.Store(int64(time.Hour))
		},
		(*inboundWorld).aLatePostReachesAppsThatAskForNewerOnes,
		(*inboundWorld).onlyAdminsAddRelaysAndMistakesAreExplained,
		(*inboundWorld).aRelayBringsPostsFromTheirOriginsWhileItIsAccepted,
		(*inboundWorld).anAccountHasTheNumbersOfItsServer,
		(*inboundWorld).anAddressIsAskedAgain,
	)
}
