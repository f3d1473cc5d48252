package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
)

// BackupList lists the backups in the node's --backup-to, and has the key that encrypts new ones.
type BackupList interface {
	Key() apitypes.BackupKey
	List(context.Context) (apitypes.BackupList, error)
}

// LostFiles finds the files that only a backup can bring back.
type LostFiles interface {
	LostFiles(context.Context) apitypes.LostFiles
}

const backupListPath = "/v1/cluster/backups"

type backupListReply struct{ Body apitypes.BackupList }

type backupKeyReply struct{ Body apitypes.BackupKey }

type lostFilesReply struct{ Body apitypes.LostFiles }

func (a *api) backupListRoutes() {
	tags := []string{"cluster"}
	register(a, operator.with(slow), huma.Operation{
		OperationID: "list-backups", Method: http.MethodGet, Path: backupListPath, Tags: tags,
		Summary:     "List the backups in this node's --backup-to",
		Description: "It includes those of other clusters. 409 if the node has no such setting, or cannot read the location.",
		Errors:      []int{http.StatusConflict},
	}, func(ctx context.Context, _ *struct{}) (*backupListReply, error) {
		list, err := a.BackupList.List(ctx)
		return &backupListReply{list}, err
	})
	register(a, operator, huma.Operation{
		OperationID: "get-backup-key", Method: http.MethodGet, Path: "/v1/cluster/backup-key", Tags: tags,
		Summary:     "Show the public key to which a new backup is encrypted",
		Description: "Only the cluster secret opens such a backup.",
	}, func(context.Context, *struct{}) (*backupKeyReply, error) {
		return &backupKeyReply{a.BackupList.Key()}, nil
	})
	register(a, operator, huma.Operation{
		OperationID: "list-lost-files", Method: http.MethodGet, Path: "/v1/cluster/lost-files", Tags: tags,
		Summary:     "List the files with blocks that no node has",
		Description: "`grapevine restore --files` brings them back from a backup.",
	}, func(ctx context.Context, _ *struct{}) (*lostFilesReply, error) {
		return &lostFilesReply{a.LostFiles.LostFiles(ctx)}, nil
	})
}
