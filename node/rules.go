package node

import (
	"errors"
	"io/fs"
	"os"

	"grapevine/node/atomicfile"
)

// keepRules lets n.policy remember its rules across restarts.
func (n *Node) keepRules() {
	file := n.deps.RulesFile
	if file == "" {
		return
	}
	saved, err := os.ReadFile(file)
	if err == nil {
		err = n.policy.Recall(saved)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		n.log.Warn("could not load the community's rules; they apply once they are read from the cluster", "error", err)
	}
	n.policy.Save = func(rules []byte) {
		if err := atomicfile.Write(file, rules); err != nil {
			n.log.Warn("could not save the community's rules", "error", err)
		}
	}
}
