package jobs

// fault names a deliberate fault, as in store/replica.
type fault string

const keepLease fault = "keep-lease" // a job whose lease has expired is not requeued
