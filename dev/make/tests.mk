# Go tests besides `make test` and `make long`.
#
# FUZZTIME=10s    how long each fuzz target runs

FUZZTIME ?= 10s

.PHONY: long-rest properties race race-build portable portable-tests darwin fuzz embedding

# `make ci` tests each package in one target: these in `seeds`, `connectors` and `kerberos`, then
# RACE_PACKAGES in `race`, and all others in `long-rest`.
CAMPAIGNS         := ./sim/campaign ./streams/streamstest/internal/simulation \
	./connect/internal/simulation ./schema/registry/internal/simulation
# The other stream campaigns test one feature each, and get fewer seeds.
BROAD_CAMPAIGNS   := '^Test(Order|OrderGrowth|Restore)?Campaign$$'
CONNECTORS_RACE   := ./jepsen/testserver ./connect/postgres/... ./connect/s3 \
	./netio/objectstore
CONNECTORS_OTHERS := ./connect/internal/integration ./connect/file/internal/tail
KERBEROS          := ./netio/kerberos
UNCLAIMED = $(filter-out \
	$(call go-list,-find $(CAMPAIGNS) $(CONNECTORS_RACE) $(CONNECTORS_OTHERS) $(KERBEROS),go list failed), \
	$(call go-list,-find $(addprefix ./,$(or $(PACKAGES),...)),PACKAGES must list directories of Go packages))

# The race detector covers the product's packages that have a go statement or import sync, and those in
# ALSO_RACED: their tests call them concurrently, or they have the goroutines of a tool for users.
# Benchmarks, test tools and the rest of the simulator are left out.
CONCURRENT := ^[[:space:]]+go [^ ]+[(]|^(import )?[[:space:]]*"sync(/atomic)?"$$
THREADED    = $(patsubst ./%/,odradek/%,$(dir $(shell $(GREP_GO) --exclude='*_test.go' '$(CONCURRENT)' .)))
PRODUCT    := $(addprefix odradek/,netio% diskio% node% client% schema% connect% streams% \
	cmd/internal/cli cmd/internal/serve cmd/odradek/%)
TOOLS      := $(addprefix odradek/,$(addprefix cmd/odradek/internal/,bench jepsen learn sim))
ALSO_RACED := $(addprefix odradek/,cmd/odradek core/wire/fields connect/internal/httptransport \
	connect/httpsink schema/registry/state sim/apprun/bridge lab/sweep jepsen/history \
	jepsen/history/recording)
RACE_PACKAGES = $(filter $(ALSO_RACED) $(filter-out $(TOOLS),$(filter $(PRODUCT),$(THREADED))),$(UNCLAIMED))
REST_PACKAGES = $(filter-out $(RACE_PACKAGES),$(UNCLAIMED))

# The race detector needs cgo. Programs that the tests build keep the caller's setting.
RACE := CGO_ENABLED=1 $(GO) test -race -vet=off -exec 'env CGO_ENABLED=$(CGO_ENABLED)'

# The long suite of the packages that no other target of `make ci` tests.
long-rest:
	$(if $(REST_PACKAGES),$(GO) test $(REST_PACKAGES),@echo "this target tests none of the selected packages")

# Runs the packages that have property tests with new random cases. A failure prints its seed.
properties:
	RAPID_SEED=0 $(GO) test -count 1 $$($(GO) list -test \
		-f '{{range .Deps}}{{if eq . "pgregory.net/rapid"}}{{println $$.ImportPath}}{{end}}{{end}}' \
		./... | sed -n 's/[.]test$$//p')

race:
	$(if $(RACE_PACKAGES),$(RACE) $(RACE_PACKAGES),@echo "this target tests none of the selected packages")

# Compiles the tests that use the race detector, so that CI can do it in the background.
race-build:
	@CGO_ENABLED=1 $(GO_BATCH) list -race -export -test $(RACE_PACKAGES) $(CONNECTORS_RACE) $(KERBEROS) > /dev/null

portable: portable-tests darwin

# The portable backend on this machine, with real clients in node's tests.
portable-tests:
	$(GO) vet -tags portable ./netio ./diskio
	$(GO) tool -modfile=dev/tools.mod staticcheck -tags portable ./netio ./diskio
	$(GO) test -tags portable ./netio ./diskio ./node ./node/nodetest

# The macOS build. It is never run, so it is not optimized.
darwin:
	GOOS=darwin GOARCH=arm64 $(GO_BATCH) build -gcflags 'all=-N -l -dwarf=false' -ldflags=-w ./...
	GOOS=darwin GOARCH=arm64 $(GO_BATCH) vet -gcflags 'all=-N -l -dwarf=false' ./...

# Runs all fuzz targets sequentially.
fuzz:
	@grep -rhoE --include=*_test.go -H '^func Fuzz[A-Za-z0-9_]+' . | sort -u | \
	while IFS=: read -r file func; do \
		echo "$$(dirname $$file) $${func#func }"; \
		$(GO) test -run '^$$' -fuzz "^$${func#func }$$" -fuzztime $(FUZZTIME) ./$$(dirname $$file) || exit 1; \
	done

# Builds and runs the modules of docs/guides/embedding.md, docs/guides/streams.md and
# docs/lab/your-own-rule.md outside the checkout.
embedding:
	$(GO) test ./node ./cmd/internal/scenarios -count 1 -run '^TestDocumented.*Module$$' -external-module
