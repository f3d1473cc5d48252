// Command skips runs `go test` with its arguments, and makes sure that no test is skipped unnoticed. It prints the
// time of each package, and then the slowest tests.
//
// It fails if a test is skipped for a reason that is not expected. With ALLOW_SKIPS=1 it only lists
// those tests, for machines that lack a program.
package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(args []string) error {
	cmd := exec.Command("go", append(append([]string{"test"}, args...), "-json")...)
	cmd.Stderr = os.Stderr
	events, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	r, err := read(events, os.Stdout)
	events.Close() // or go test would wait forever for a reader that has failed
	if err := errors.Join(err, cmd.Wait()); err != nil {
		return fmt.Errorf("go test: %w", err)
	}
	r.printSlowest(os.Stdout)
	return r.judge(os.Stdout)
}
