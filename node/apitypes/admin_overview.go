package apitypes

import "time"

// AdminOverview is what admins see of the cluster. It has no addresses, paths or settings.
type AdminOverview struct {
	Status     string    `json:"status" enum:"ok,degraded,failing"`
	Nodes      int       `json:"nodes"`
	Responding int       `json:"responding"`
	LastBackup time.Time `json:"last_backup,omitzero" doc:"When the newest verified scheduled backup began."`
	Lacks      []string  `json:"lacks" nullable:"false" enum:"https,email,backups,backup_encryption,sign_up_limit,ffmpeg,trusted_proxy,disk_space,certificate" doc:"What the operator should provide. grapevine doctor says how."`
	Problems   []string  `json:"problems,omitempty" doc:"The codes of the findings that make the status other than ok."`

	Members int            `json:"members"`
	Posts   int            `json:"posts" doc:"Public and unlisted, without reposts."`
	Active  int            `json:"active" doc:"Members who posted, reposted, liked or followed in this week or the three before."`
	Weeks   []ActivityWeek `json:"weeks,omitempty" doc:"The last twelve, the latest first."`
}

// ActivityWeek counts what members have done in a week.
type ActivityWeek struct {
	Start   time.Time `json:"start"`
	Posts   int       `json:"posts"`
	Active  int       `json:"active"`
	SignUps int       `json:"sign_ups"`
}
