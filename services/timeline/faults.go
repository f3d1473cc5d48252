package timeline

// fault names a deliberate fault, as in store/replica.
type fault string

const (
	keepViews     fault = "keep-views"      // a view is used although the node may have missed posts
	skipLatePosts fault = "skip-late-posts" // a view ignores a post that arrives after a newer one
)
