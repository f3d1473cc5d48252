package node_test

import (
	"testing"

	"grapevine/node"
	"grapevine/services/platform/schema"
)

// A family that needs a later version could not be written on any node.
func TestBuildSupportsProtocolOfEveryFamily(t *testing.T) {
	t.Parallel()
	for f, kind := range schema.Kinds() {
		if int(kind.Wire) > node.Formats().Wire {
			t.Errorf("family %d, %s, needs replica/write/%d: raise replica.Wire", f, kind.Name, kind.Wire)
		}
	}
}
