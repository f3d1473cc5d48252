package apitypes

import "time"

// The steps of restoring lost partitions, in their order.
const (
	LostBegin  = "begin"
	LostRows   = "rows"
	LostPairs  = "pairs"
	LostFinish = "finish"
)

// LostRestore is one step of restoring lost partitions from a backup.
type LostRestore struct {
	Step    string    `json:"step" enum:"begin,rows,pairs,finish"`
	Cluster string    `json:"cluster" maxLength:"64" doc:"The cluster ID in the backup."`
	Taken   time.Time `json:"taken" doc:"When the backup was made."`

	Node       string `json:"node,omitempty" maxLength:"128" doc:"From the reply to begin."`
	Partitions []int  `json:"partitions,omitempty" maxItems:"65536" doc:"From the reply to begin."`

	Block   string   `json:"block,omitempty" doc:"For rows: a block of rows of a lost partition, in base64."`
	After   string   `json:"after,omitempty" doc:"For pairs: next from the previous reply."`
	Vectors []string `json:"vectors,omitempty" maxItems:"65536" doc:"For finish: that of each partition in the backup, in base64."`
}

// RestoredLoss is the result of restoring lost partitions, or of one step.
type RestoredLoss struct {
	Node       string   `json:"node" doc:"The ID of the node that collects the rows."`
	Partitions []int    `json:"partitions,omitempty" doc:"The lost partitions."`
	Settings   bool     `json:"settings,omitempty" doc:"Whether they hold the community's settings."`
	Rows       int      `json:"rows" doc:"The rows that come back."`
	Deleted    []string `json:"deleted,omitempty" doc:"The accounts of the backup that stay deleted."`
	Next       string   `json:"next,omitempty" doc:"For pairs: present until all partitions are read."`
}
