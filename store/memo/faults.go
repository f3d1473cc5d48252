package memo

// fault names a deliberate fault, as in store/replica.
type fault string

const ignoreChanges fault = "memo-ignores-changes" // a cached value is served after its rows have changed
