package apitypes

import "time"

// The states of a StoredBackup.
const (
	BackupVerified   = "verified"
	BackupDamaged    = "damaged"
	BackupUnfinished = "unfinished"
	BackupUnverified = "unverified"
)

// StoredBackup is a backup in a directory or a bucket.
type StoredBackup struct {
	Name      string    `json:"name" doc:"The name of its file."`
	Taken     time.Time `json:"taken" doc:"When it began or, if that is unknown, when its file was written."`
	Cluster   string    `json:"cluster,omitempty"`
	Rows      *int64    `json:"rows,omitempty" doc:"Absent if it could not be read."`
	Bytes     int64     `json:"bytes" doc:"The size of its file, without shared blocks."`
	Blocks    int64     `json:"blocks" doc:"The blocks of files that it has or shares."`
	Encrypted bool      `json:"encrypted"`
	BySecret  bool      `json:"by_secret,omitempty" doc:"It is encrypted with the cluster secret, and not to age keys."`
	Secret    string    `json:"secret,omitempty" doc:"The ID of the cluster secret that a restore needs. Earlier releases did not record it."`
	State     string    `json:"state" enum:"verified,damaged,unfinished,unverified"`
	Detail    string    `json:"detail,omitempty" doc:"Why it is not verified, or what it lacks."`
}

// BackupKey encrypts a backup so that the cluster's secret opens it. The key itself opens none.
type BackupKey struct {
	Secret    string `json:"secret" doc:"The ID of the secret."`
	Recipient string `json:"recipient" doc:"The age public key that is derived from it."`
}

// BackupList has the backups in one place, the oldest first.
type BackupList struct {
	Location string         `json:"location"`
	Items    []StoredBackup `json:"items" nullable:"false"`
}

// LostFile is a file with blocks that no node has.
type LostFile struct {
	ID     string   `json:"id"`
	What   string   `json:"what" doc:"Whose it is and what uses it, as far as that is known."`
	Blocks []string `json:"blocks" nullable:"false" doc:"The hashes of the lost blocks."`
}

// LostFiles lists lost files. If there are many, more appear as these are restored or deleted.
type LostFiles struct {
	Items []LostFile `json:"items" nullable:"false"`
}
