package main

import (
	"os"
	"runtime/debug"
	"syscall"

	"github.com/gen2brain/avif"
	"github.com/gen2brain/heic"

	"grapevine/services/content/media/pictures"
)

// convertVerb is the subprocess that a node starts to convert an image; see pictures.New.
type convertVerb struct {
	Type   string `arg:"" enum:"image/heic,image/avif"`
	Memory uint64 `arg:"" help:"Memory limit in bytes."`
}

func (v *convertVerb) Run(c *console) error {
	// If the system ignores these settings, the node's timeout is the only limit.
	_ = syscall.Setrlimit(syscall.RLIMIT_DATA, &syscall.Rlimit{Cur: v.Memory, Max: v.Memory})
	_ = os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0) // if memory runs out, kill this process rather than the node
	debug.SetGCPercent(20)
	decode := heic.Decode
	if v.Type == pictures.AVIF {
		decode = avif.Decode
	}
	return pictures.Convert(c.out, os.Stdin, v.Type, decode)
}
