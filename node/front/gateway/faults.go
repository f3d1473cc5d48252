package gateway

// fault names a deliberate fault in forwarding. A build with the tag `mutation` has the fault
// named by GRAPEVINE_MUTATION, to prove that the simulation detects each.
type fault string

const (
	forwardTwice  fault = "forward-twice"  // a write whose reply was lost goes to the next owner
	forgetSession fault = "forget-session" // a home node ignores its account's recent writes
	trustNewHome  fault = "trust-new-home" // a node that has just become the home reads as usual
)
