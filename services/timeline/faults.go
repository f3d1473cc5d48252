package timeline

// fault names a deliberate fault, as in store/replica.
type fault string

const trimAboveFloor fault = "trim-above-floor" // entries are removed without raising the floor
