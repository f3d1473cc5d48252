# shellcheck shell=bash
# Shared by run and release-checks.

# The compiler and the linker spend less time collecting garbage; their output is the same.
export GOFLAGS="${GOFLAGS:-} '-toolexec=env GOGC=400'"
# From empty caches, most of the time goes into compiling. Nothing here needs debug information, and
# the linter runs vet.
GOFLAGS+=' -gcflags=all=-dwarf=false -vet=off'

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

# go_test ARGUMENT... is go test, except that an unexpected skip fails.
go_test() { go run ./.ci/skips -- "$@"; }

# services_tested alone|on-nodes lists the packages of services by whether their tests start whole nodes.
services_tested() {
	go list -f '{{.ImportPath}} {{.XTestImports}}' ./services/... |
		awk -v want="$1" '(/testnet\/(simcluster|realnode)/ ? "on-nodes" : "alone") == want { print $1 }'
}

# race PACKAGE... runs tests with the race detector. -short skips those that start other programs, which it
# cannot see into, and long computations in one goroutine.
# Many tests wait, so one package more than there are processors runs at once, and none sleeps its default second at exit.
race() { GORACE=atexit_sleep_ms=50 go test -p $(($(getconf _NPROCESSORS_ONLN) + 1)) -race -short -timeout 30m "$@"; }
