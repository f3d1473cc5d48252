# shellcheck shell=bash
# Shared by run and release-checks.

# The compiler and the linker spend less time collecting garbage; their output is the same.
export GOFLAGS="${GOFLAGS:-} '-toolexec=env GOGC=400'"

# step NAME COMMAND... runs a command, and prints how long it took.
step() {
	local name=$1 start=$SECONDS
	shift
	echo "==> $name"
	if ! "$@"; then
		echo "==> $name: FAILED after $((SECONDS - start)) s" >&2
		exit 1
	fi
	echo "==> $name: ok, $((SECONDS - start)) s"
}

# race PACKAGE... runs tests with the race detector. -short skips those that start other programs, which it
# cannot see into, and long computations in one goroutine. Everything is compiled again for it, and that is faster without debug information.
race() { go test -race -short -vet=off -gcflags=all=-dwarf=false -timeout 30m "$@"; }
