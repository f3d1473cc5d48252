package apitypes

// Upgrade is the state of a cluster's upgrade to the build of a node.
type Upgrade struct {
	Version    int      `json:"version" doc:"The cluster version, which is also the format of the data directories."`
	Target     int      `json:"target" doc:"The cluster version once the upgrade is finalized."`
	Finalized  bool     `json:"finalized" doc:"Until then, any node can go back to the previous release."`
	WaitingFor []string `json:"waiting_for,omitempty" nullable:"false" doc:"The nodes that run the previous release or do not answer."`
	Indexing   []string `json:"indexing,omitempty" nullable:"false" doc:"The nodes that are still building the indexes of the new version."`
	HeldBy     []string `json:"held_by,omitempty" nullable:"false" doc:"The nodes that run with --hold-upgrade."`
	Pending    []string `json:"pending,omitempty" nullable:"false" doc:"The features that finalizing enables."`
}
