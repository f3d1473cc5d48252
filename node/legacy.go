//go:build !wasip1

package node

// This file is for data directories of format 3 and before, which have no keyringFile.

import "grapevine/node/config"

// hadOtherSecret reports whether the file that the node last started with has another secret than the given one.
func hadOtherSecret(cfg config.Config, given config.Secret) bool {
	record, err := ReadRecord(cfg.Data)
	if err != nil || !hasData(cfg) {
		return false
	}
	earlier, err := config.Config{Data: cfg.Data, SecretFile: record.SecretFile}.FindSecret()
	return err == nil && earlier != given
}
