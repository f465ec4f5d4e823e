# make                format, lint and run the quick test suite
# make long           the long test suite, of all packages or of PACKAGES='netio diskio'
# make seed SEED=42   run one simulation, and explain it
# make golden, docs   regenerate the golden files; the reference
#
# make gate           the checks that .ci/run adds to the quick suite, required before a merge
# make affected       the long checks that the changes since SINCE=main can affect
# make ci             all checks of this platform and of the upgrade from the last release
# make release-check  the rest: other platforms, older releases, and the checks with Apache Kafka
#
# The files in dev/make have these four and all other targets, with their variables.

SEED     ?= 42
PACKAGES :=

# The commit of the last release, the baseline of `make api` and `make upgrade`, and those of
# the earlier releases that have streams and connectors. Only an upgrade tests their state.
RELEASED ?= 63585e218
PREVIOUS ?= 0d07c659 0ba547a1 9c6af99

GO ?= go

# Tests run at full size in every target but `test`. See dev/testkit/suite.
export LONG_TESTS := 1

# This limit only ends a test that hangs. A tight one would make a verdict depend on the machine's load.
export GOFLAGS := $(shell $(GO) env GOFLAGS) -timeout=3h

# For commands that only compile or analyze: less garbage collection, for more memory.
GO_BATCH := GOGC=300 $(GO)

GREP_GO := grep -rlE --include='*.go' --exclude-dir=bin --exclude-dir=node_modules --exclude-dir=testdata

# The output of `go list`. Its failure stops make, because an empty list would test nothing.
go-list = $(shell $(GO) list $(1))$(if $(filter-out 0,$(.SHELLSTATUS)),$(error $(2)))

# Packages that run franz-go on virtual time, which needs its build tag synctests.
SIMTEST := ./examples/billing ./sim/simtest/...

# Packages whose tests have golden files and the flag -rewrite.
GOLDEN = $(sort $(dir $(shell grep -rlE 'dev/testkit/script"' --include=*_test.go .)))

.PHONY: all binary fmt lint test long seed golden docs dist

all: fmt lint test

binary:
	@$(GO) build -o bin/ ./cmd/odradek ./cmd/odradekd

fmt:
	gofmt -l -w .

# gofmt, vet, staticcheck (pinned in dev/tools.mod) and our own rules.
lint:
	@out=$$(gofmt -l .); test -z "$$out" || { echo "not gofmt-ed, run make fmt:"; echo "$$out"; exit 1; }
	$(GO_BATCH) vet ./...
	$(GO) tool -modfile=dev/tools.mod staticcheck ./...
	$(GO_BATCH) vet -tags synctests $(SIMTEST)
	$(GO) tool -modfile=dev/tools.mod staticcheck -tags synctests $(SIMTEST)
	$(GO) run ./dev/tidy

test:
	LONG_TESTS= $(GO) test ./...

long:
	$(GO) test $(addprefix ./,$(or $(PACKAGES),...))

# The edit loop. Compiling takes far longer than one run, so it builds only the simulator, and does
# not optimize our packages.
seed:
	$(GO_BATCH) run -gcflags='odradek/...=-N -l -dwarf=false' ./cmd/odradek/internal/sim/alone \
		run --seed $(SEED)

# Regenerates the golden files. Review the diff before committing.
golden:
	for p in $(GOLDEN); do $(GO) test $$p -rewrite || exit 1; done
	git diff --stat

# Regenerates docs/reference, checks links, symbols and commands in the docs, and prints the words
# per page. Pages that need internal packages are the golden files of tests.
docs:
	$(GO) test -run '^Test[A-Za-z]*Reference(Page)?$$' ./cmd/odradek ./connect/internal/integration \
		./lab/scenario ./node/internal/metrics -rewrite
	$(GO) test -run '^TestDocumentedCommandsExist$$' ./cmd/odradek
	$(GO) run ./dev/docs

# Builds the release archives, Debian packages and container image in dist/.
dist:
	$(GO) run ./dev/dist

include $(sort $(wildcard dev/make/*.mk))
