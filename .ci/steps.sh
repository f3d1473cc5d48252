# shellcheck shell=bash
# Shared by run and release-checks.

# The compiler and the linker spend less time collecting garbage; their output is the same.
export GOFLAGS="${GOFLAGS:-} '-toolexec=env GOGC=400'"
# From empty caches, most of the time goes into compiling. Nothing here needs debug information, and
# the linter runs vet.
GOFLAGS+=' -gcflags=all=-dwarf=false -vet=off'
# A clone in another directory finds its packages in the build cache too.
GOFLAGS+=' -trimpath'

summary=()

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
	summary+=("$(printf '%5d s  %s' $((SECONDS - start)) "$name")")
}

# conclude prints the times of all steps again.
conclude() {
	printf '%s\n' "${summary[@]}"
	echo "==> all: ok, $SECONDS s"
}

# go_test ARGUMENT... is go test with the tag full, except that an unexpected skip fails.
# Go's cache of results does not see what a test's subprocesses read, so CI does not use it.
go_test() { go run ./.ci/skips -tags full ${CI:+-count=1} "$@"; }

# services_tested alone|on-nodes lists the packages of services by whether their tests start whole nodes.
services_tested() {
	go list -f '{{.ImportPath}} {{.XTestImports}}' ./services/... |
		awk -v want="$1" '(/testnet\/(simcluster|realnode)/ ? "on-nodes" : "alone") == want { print $1 }'
}

# race PACKAGE... runs tests with the race detector. -short skips those that start other programs, which it
# cannot see into, and long computations in one goroutine.
# Many tests wait, so one package more than there are processors runs at once, and none sleeps its default second at exit.
race() { GORACE=atexit_sleep_ms=50 go test -p $(($(getconf _NPROCESSORS_ONLN) + 1)) -race -short -timeout 30m "$@"; }
