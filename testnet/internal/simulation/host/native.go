package host

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"time"

	"grapevine/testnet/internal/simulation"
)

// native is the path of a program for this machine.
type native string

// hangTimeout is longer than any run takes, even on a busy machine. Goroutines that wait for a lock
// stop virtual time, and with it the watchdog that would end the run.
const hangTimeout = 5 * time.Minute

func (native) close(context.Context) error { return nil }

func (n native) run(ctx context.Context, _ uint64, mutation string, input []byte) (string, error) {
	cmd := exec.CommandContext(ctx, string(n), arguments(hangTimeout)...)
	cmd.Env = append(os.Environ(), simulation.JobVariable+"=1", mutationVariable+"="+mutation, "GOMAXPROCS=1", "GOGC=400")
	cmd.Stdin = bytes.NewReader(input)
	out, err := cmd.CombinedOutput()
	var exit *exec.ExitError // the output says why
	if err != nil && (!errors.As(err, &exit) || ctx.Err() != nil) {
		return "", err
	}
	return string(out), nil
}
