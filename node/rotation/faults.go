package rotation

// fault names a deliberate fault. A build with the tag `mutation` has the fault named by
// GRAPEVINE_MUTATION, to prove that the simulation detects each.
type fault string

const switchEarly fault = "switch-early" // a rotation does not wait until every node has saved its phase
