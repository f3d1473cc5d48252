package ring

// Coming is the former name of FutureOwners.
//
// Deprecated: Use FutureOwners.
func (r *Ring) Coming(p Partition) []NodeID { return r.FutureOwners(p) }
