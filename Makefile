# make            format, lint and run the quick test suite
# make long       the long test suite
# make gate       the checks that .ci/run adds to the quick suite, required before a merge
# make affected   the long checks that the changes since SINCE can affect
# make ci         all checks of this platform and of the upgrade from the last release
# make release-check  the rest: other platforms, older upgrades, and the checks that need Apache Kafka
#
# SINCE=main      the commit for `make affected`
# FAILED=1        gate, affected, ci and release-check: skip the targets that passed in the last run
# ONLY='api race' the same four: run only these targets
# LIST=1 JSON=1   the same four: only print the targets; print JSON
# PACKAGES=netio  the directories for long, race, museum and soak-components (default: all)
# SEEDS=121-200   the default seeds that `make seeds` runs once, besides those of its tests
# SEED=42         the seed that `make seed` explains
# ROUNDS=0-49     rounds of 2,000 seeds for `make cluster-seeds`
# MINUTES=10      the duration of each half of `make soak`: soak-components and soak-runs
# BYTES=1GiB      input size for `make real-input`
# FUZZTIME=10s    how long each fuzz target runs
# GIB=10          data size for `make restart`
# MIB=96          data size for `make healing`; from 512, moves have the default throttle
# TIME=5m         how long `make tiered-kill` injects faults
# CASES=static    the cases of `make migration` or `make disk-faults`, as a regular expression (default: all)
# SPECS=topics    the test files of `make browser`, as a regular expression (default: all)
# ROWS=lz4,bulk   the benchmarks of `make headline` (default: all)
# RESUME=1        headline: skip the benchmarks that have a result from the last 24 hours
# BASELINE=./old  headline: another build that takes turns too; the ratios to it are only printed
# DIR=/mnt/data   headline: where the nodes store their data (default: the temporary directory)

SEEDS    ?= 121-200
SEED     ?= 42
ROUNDS   ?= 0-49
MINUTES  ?= 10
FUZZTIME ?= 10s
BYTES    ?= 1GiB
GIB      ?= 10
MIB      := 96
TIME     := 5m
SINCE    ?= main
PACKAGES :=
FAILED   :=
ONLY     :=
LIST     :=
JSON     :=
ROWS     :=
RESUME   :=
BASELINE :=
DIR      :=

# The commit of the last release, the baseline of `make api` and `make upgrade`, and those of
# the earlier releases that have streams and connectors. Only an upgrade tests their state.
RELEASED ?= 63585e218
PREVIOUS ?= 0d07c659 0ba547a1 9c6af99

GO      ?= go
ODRADEK := $(GO) run ./cmd/odradek

# .ci/servers installs Node.js here if the system has none that is recent enough.
NPM := PATH="$(CURDIR)/bin/_node/bin:$$PATH" npm -s --prefix dev

# Tests run at full size in every target but `test`. See dev/testkit/suite.
export LONG_TESTS := 1

# For commands that only compile or analyze: less garbage collection, for more memory.
GO_BATCH := GOGC=300 $(GO)

GREP_GO := grep -rlE --include='*.go' --exclude-dir=bin --exclude-dir=node_modules --exclude-dir=testdata

# The output of `go list`. Its failure stops make, because an empty list would test nothing.
go-list = $(shell $(GO) list $(1))$(if $(filter-out 0,$(.SHELLSTATUS)),$(error $(2)))

# PACKAGES as plain directories. The go command expands patterns, and reports a misspelled name.
DIRS = $(if $(PACKAGES),$(patsubst odradek/%,%, \
	$(call go-list,-find $(addprefix ./,$(PACKAGES)),PACKAGES must list directories of Go packages)))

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
# SHARED, whose tests call them concurrently. Benchmarks, test tools and the simulator are left out.
CONCURRENT := ^[[:space:]]+go [^ ]+[(]|^(import )?[[:space:]]*"sync(/atomic)?"$$
THREADED    = $(patsubst ./%/,odradek/%,$(dir $(shell $(GREP_GO) --exclude='*_test.go' '$(CONCURRENT)' .)))
PRODUCT    := $(addprefix odradek/,netio% diskio% node% client% schema% connect% streams% \
	cmd/internal/cli cmd/internal/serve cmd/odradek/%)
TOOLS      := $(addprefix odradek/,$(addprefix cmd/odradek/internal/,bench jepsen learn sim))
SHARED     := $(addprefix odradek/,cmd/odradek core/wire/fields connect/internal/httptransport \
	connect/httpsink schema/registry/state)
RACE_PACKAGES = $(filter $(SHARED) $(filter-out $(TOOLS),$(filter $(PRODUCT),$(THREADED))),$(UNCLAIMED))
REST_PACKAGES = $(filter-out $(RACE_PACKAGES),$(UNCLAIMED))

# The race detector needs cgo. Programs that the tests build keep the caller's setting.
RACE := CGO_ENABLED=1 $(GO) test -race -vet=off -timeout 20m -exec 'env CGO_ENABLED=$(CGO_ENABLED)'

# Packages that run franz-go on virtual time, which needs its build tag synctests.
SIMTEST := ./examples/billing ./sim/simtest/...

# Packages whose tests have golden files and the flag -rewrite.
GOLDEN = $(sort $(dir $(shell grep -rlE 'dev/testkit/script"' --include=*_test.go .)))

.PHONY: all fmt lint api test race portable seeds explore cluster-seeds seed soak fuzz golden museum conformance connectors deploy embedding upgrade migration real-input restart full-disk power-loss disk-faults bench docs ci size dist
.PHONY: avro-java jsonschema-java kerberos soak-components soak-runs museum-seeds
.PHONY: tiered-kill tiered-bench healing headline headline-render
.PHONY: fmt-js lint-js browser screenshots console-bench
.PHONY: site browser-site playground-bench
.PHONY: binary long long-rest properties race-build portable-tests darwin lint-workflows
.PHONY: gate affected museum-check tutorial released-binary upgrade-previous platform
.PHONY: smoke-seeds smoke-clients smoke-browser smoke-postgres smoke-s3 smoke-upgrade
.PHONY: release-check kafka-conformance kafka-oracle healing-previous
.PHONY: applications simtest smoke-applications lint-python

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

# The JavaScript and CSS of the console, the simulator's timeline and the conformance clients: Biome,
# and TypeScript on the JSDoc types. Both targets need Node.js and `npm ci`.
fmt-js:
	$(NPM) run fmt

lint-js:
	$(NPM) run lint

# The Python examples. Needs Ruff and mypy, which .ci/servers installs. mypy checks one directory at
# a time, because several have a right.py.
lint-python:
	bin/_python/bin/ruff format --no-cache --diff examples
	bin/_python/bin/ruff check --no-cache examples
	for dir in billing/python database aggregation ci; do \
		bin/_python/bin/mypy --strict --cache-dir bin/_mypy examples/$$dir || exit; \
	done

# Needs actionlint, which .ci/servers installs.
lint-workflows:
	PATH="$$PATH:$(CURDIR)/bin/_actionlint/bin" actionlint .github/workflows/*.yml \
		examples/ci/github-actions.yml

# Fails if the exported Go API has changed incompatibly since RELEASED, unless the change is listed
# in docs/api-exceptions.txt. apidiff itself exits with 0 whatever it finds.
api:
	@$(GO) build -modfile=dev/tools.mod -o bin/apidiff golang.org/x/exp/cmd/apidiff
	@$(WITH_RELEASE) cd "$$tree"; \
		GOFLAGS="$$GOFLAGS -trimpath" "$(CURDIR)/bin/apidiff" -m -w "$(CURDIR)/bin/released.api" odradek
	@bin/apidiff -m -incompatible bin/released.api odradek > bin/api-changes.txt
	@grep -vxFf docs/api-exceptions.txt bin/api-changes.txt; test $$? = 1 || \
		{ echo "the Go API is incompatible with $(RELEASED)"; exit 1; }
	@echo "the Go API is compatible with $(RELEASED)"

test:
	LONG_TESTS= $(GO) test ./...

long:
	$(GO) test -timeout 20m $(addprefix ./,$(or $(PACKAGES),...))

# The long suite of the packages that no other target of `make ci` tests.
long-rest:
	$(if $(REST_PACKAGES),$(GO) test -timeout 20m $(REST_PACKAGES),@echo "this target tests none of the selected packages")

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

# Runs the seeds $(1) twice, under different thread counts and GC settings. Every seed must pass with
# the same trace hash both times.
define seeds-twice
GOMAXPROCS=1 GOGC=400 bin/odradek sim run --seeds $(1) --json > bin/seeds-1.jsonl
GOMAXPROCS=4 GOGC=25 bin/odradek sim run --seeds $(1) --json > bin/seeds-2.jsonl
@for n in 1 2; do sed 's/"wall_ms":[0-9.]*,*//' bin/seeds-$$n.jsonl | sort > bin/seeds-$$n.sorted; done
@cmp bin/seeds-1.sorted bin/seeds-2.sorted
@echo "$$(wc -l < bin/seeds-1.sorted) seeds passed twice with equal hashes"
endef

# Runs the campaigns with all faults. The tests of sim/campaign have seeds 1 to 100 and the first
# seeds of most workloads, with checks of what they reach. A failure prints its replay command.
seeds: binary
	$(GO) test -timeout 20m -skip 'Campaign$$' $(CAMPAIGNS)
	$(call seeds-twice,101-120)
	bin/odradek sim run --seeds $(SEEDS)
	for part in "9-40 disks" "1-15 requests" "1-10 races" "1-3 io-errors" "5-20 tiered" "1-4 crash-images"; do \
		set -- $$part; bin/odradek sim run --seeds $$1 --workload $$2 || exit 1; done
	ODRADEK_SEED=1-200 $(GO) test ./streams/streamstest/internal/simulation -run $(BROAD_CAMPAIGNS) -skip Restore -timeout 20m
	ODRADEK_SEED=1-200 $(GO) test ./streams/streamstest/internal/simulation -run '^TestRestoreCampaign$$' -timeout 20m
	ODRADEK_SEED=1-20 $(GO) test ./streams/streamstest/internal/simulation -run 'Campaign$$' -skip $(BROAD_CAMPAIGNS)
	ODRADEK_SEED=1-200 $(GO) test ./connect/internal/simulation -run TestCampaign -timeout 20m
	ODRADEK_SEED=1-50 $(GO) test ./connect/internal/simulation -run RestoreCampaign -timeout 20m
	ODRADEK_SEED=1-150 $(GO) test ./schema/registry/internal/simulation -run Campaign -timeout 20m

# A short guided search from an empty corpus. It is the same search on every machine with up to 8 cores.
explore: binary
	rm -rf bin/_explore
	bin/odradek sim explore --seed 1 --runs 20 --dir bin/_explore

# A run has the same hash on every platform. This needs Node.js and qemu-user (see .ci/servers).
.PHONY: same-hashes wasm-hashes cpu-hashes hashes-native hashes-noasm hashes-wasm hashes-arm64
same-hashes: wasm-hashes cpu-hashes

wasm-hashes: hashes-native hashes-wasm
	diff bin/hashes-native.txt bin/hashes-wasm.txt

cpu-hashes: hashes-native hashes-noasm hashes-arm64
	diff bin/hashes-native.txt bin/hashes-noasm.txt
	diff bin/hashes-native.txt bin/hashes-arm64.txt

hashes-noasm: HASH_FLAGS = -tags noasm
hashes-arm64: HASH_ENV = GOOS=linux GOARCH=arm64
hashes-arm64: HASH_FLAGS = -exec qemu-aarch64
hashes-wasm: HASH_ENV = GOOS=js GOARCH=wasm
# Go's loader for WebAssembly rejects a large environment.
hashes-wasm: HASH_FLAGS = -exec "env -i 'PATH=$(CURDIR)/bin/_node/bin:$$PATH' \
	bash '$$($(GO) env GOROOT)/lib/wasm/go_js_wasm_exec'"
hashes-native hashes-noasm hashes-wasm hashes-arm64:
	@mkdir -p bin
	$(HASH_ENV) $(GO) test $(HASH_FLAGS) -run BytesArePinned ./core/batch
	$(HASH_ENV) $(GO) run $(HASH_FLAGS) ./dev/simhash examples/scenarios/failover.scenario \
		examples/scenarios/regions.scenario > bin/$@.txt

# Clusters with every fault, in rounds of 2,000 seeds. All fifty take some hours on two cores.
cluster-seeds: binary
	@for round in $$(seq $(subst -, ,$(ROUNDS))); do at=$$((round * 2000)); \
		for part in "600 3 replication" "200 3 queues" "200 3 failover" "500 3 mixed" "100 3 transactions" \
			"100 5 replication" "100 5 mixed" "200 3 disks"; do \
			set -- $$part; seeds=$$((at + 1))-$$((at + $$1)); at=$$((at + $$1)); \
			echo "seeds $$seeds: $$3 on $$2 nodes"; \
			bin/odradek sim run --seeds $$seeds --nodes $$2 --workload $$3 || exit 1; \
		done; \
	done

# The edit loop. Compiling takes far longer than one run, so it builds only the simulator, and does
# not optimize our packages.
seed:
	$(GO_BATCH) run -gcflags='odradek/...=-N -l -dwarf=false' ./cmd/odradek/internal/sim/alone \
		run --seed $(SEED)

# Looks for new failures with fresh seeds: in the component simulators, then in whole runs.
soak: soak-components soak-runs

soak-components:
	$(GO) run ./dev/soak --time $(MINUTES)m $(addprefix ./,$(PACKAGES))

# Each second has 10,000 seeds of its own, so that a later soak repeats none.
soak-runs:
	@start=$$(date +%s); end=$$((start + 60 * $(MINUTES))); from=$$((start * 10000)); \
	while [ $$(date +%s) -lt $$end ]; do \
		echo "seeds $$from-$$((from + 199))"; \
		$(ODRADEK) sim run --seeds $$from-$$((from + 199)) || exit 1; \
		from=$$((from + 200)); \
	done

# Tests a full disk on small ext4 and btrfs images. Requires root to mount them.
full-disk:
	@mkdir -p bin/small; for kind in ext4 btrfs; do \
		rm -f bin/small.img; truncate -s 700M bin/small.img; \
		mkfs.$$kind -q bin/small.img >/dev/null && mount -o loop bin/small.img bin/small || exit 1; \
		$(GO) test ./jepsen/live -run TestFullDisk -v -small-disk $(CURDIR)/bin/small; code=$$?; \
		umount bin/small; test $$code = 0 || exit $$code; \
	done

# Tests power loss under load, on an ext4 image on btrfs. Requires root.
power-loss:
	@mkdir -p bin/power; rm -f bin/power.img; truncate -s 12G bin/power.img; \
		mkfs.btrfs -q bin/power.img >/dev/null && mount -o loop bin/power.img bin/power || exit 1; \
		$(GO) test ./jepsen/live -run TestPowerLoss -v -timeout 1h -power-disk $(CURDIR)/bin/power; \
		code=$$?; umount bin/power; rm -f bin/power.img; exit $$code

# Runs three nodes under load through missing, stalled, hung, full and corrupt disks, on ext4 images.
# Requires root.
disk-faults:
	unshare -m $(GO) test ./jepsen/live -run TestDiskFaults -v -timeout 20m -disk-faults '$(or $(CASES),.)'

# Runs all fuzz targets sequentially.
fuzz:
	@grep -rhoE --include=*_test.go -H '^func Fuzz[A-Za-z0-9_]+' . | sort -u | \
	while IFS=: read -r file func; do \
		echo "$$(dirname $$file) $${func#func }"; \
		$(GO) test -run '^$$' -fuzz "^$${func#func }$$" -fuzztime $(FUZZTIME) ./$$(dirname $$file) || exit 1; \
	done

# Regenerates the golden files. Review the diff before committing.
golden:
	for p in $(GOLDEN); do $(GO) test $$p -rewrite || exit 1; done
	git diff --stat

# Checks that the simulator detects each planted bug in dev/museum/bugs. Cached seeds are tried first, and
# museum-seeds also regenerates that cache.
museum-seeds: MUSEUM_FLAGS = --write
museum museum-seeds:
	$(GO) run ./dev/museum --known $(MUSEUM_FLAGS) $(if $(PACKAGES),--packages "$$(echo $(DIRS) | tr ' ' ,)")

# Checks only that each planted bug still applies.
museum-check:
	$(GO) run ./dev/museum --check

# Runs the commands of the tutorial and of the pipeline guide. Needs PostgreSQL and SeaweedFS.
tutorial: binary
	PATH="$$PATH:$(CURDIR)/bin/_seaweedfs/bin" ODRADEK_TEST_SERVERS=1 ODRADEK_BIN="$(CURDIR)/bin/odradek" \
		.ci/unskipped $(GO) test -run '^Test(Tutorial|Pipeline)$$' ./dev/docs

# Runs real clients against a broker built from this tree.
conformance: binary
	$(GO) run ./dev/conformance -binary "$(CURDIR)/bin/odradek"

TEST_APPLICATIONS = ODRADEK_BIN="$(CURDIR)/bin/odradek" .ci/unskipped $(GO) test \
	./dev/conformance/internal/applications -parallel 4 -timeout 20m

# Runs the Python examples, kcat and a Java application against `odradek sim serve`.
applications: binary
	$(TEST_APPLICATIONS)

# Tests sim/simtest, also from another module. The Go example's seeds use the seeded runtime,
# so that they are the same runs every time. The last step runs a probe on each Go release that
# cmd/seededtest supports, and downloads the toolchains.
simtest:
	$(GO) test -tags synctests ./sim/simtest/...
	.ci/unskipped $(GO) run ./cmd/seededtest -run 'Franz|Seeded' ./sim/simtest
	$(GO) run ./cmd/seededtest -v -timeout 60m ./examples/billing
	.ci/unskipped $(GO) test -tags synctests -timeout 30m -run '^TestDocumentedModule' ./sim/simtest \
		-external-module -seeded-runtime
	.ci/unskipped $(GO) test -timeout 20m ./cmd/seededtest -seeded-runtime

# Tests the connectors against real servers with the race detector, compares copies of random
# databases with their sources, and runs each fault of the kill test once.
# Needs the system's PostgreSQL, PostgreSQL 18, SeaweedFS and logrotate, which
# .ci/servers installs. Also runs a short `make tiered-kill`.
connectors: binary
	PATH="$$PATH:$(CURDIR)/bin/_seaweedfs/bin" ODRADEK_TEST_SERVERS=1 $(RACE) -count 1 $(CONNECTORS_RACE)
	PGBIN="$(CURDIR)/bin/_postgres18/bin" ODRADEK_TEST_SERVERS=1 \
		$(GO) test ./connect/postgres/... -count 1
	ODRADEK_TEST_SERVERS=1 ODRADEK_BIN="$(CURDIR)/bin/odradek" .ci/unskipped $(GO) test -count 1 \
		-parallel 4 ./connect/postgres/internal/copytest
	ODRADEK_TEST_SERVERS=1 $(GO) test ./cmd/odradek -run ConnectSnapshot -count 1
	PATH="$$PATH:/usr/sbin" ODRADEK_TEST_SERVERS=1 $(GO) test -count 1 $(CONNECTORS_OTHERS)
	bin/odradek jepsen connect --time 1s --scale 2
	$(MAKE) --no-print-directory tiered-kill TIME=10s

# Runs the tests that start MIT's KDC, which .ci/servers installs. Outside netio/kerberos, their
# names must contain Kerberos, GSSAPI or KDC.
kerberos:
	ODRADEK_TEST_SERVERS=1 $(RACE) -count 1 $(KERBEROS)
	ODRADEK_TEST_SERVERS=1 $(GO) test -count 1 -run 'Kerberos|GSSAPI|KDC' \
		$(filter-out $(KERBEROS)/ ./jepsen/testserver/, $(sort $(dir $(shell $(GREP_GO) 'testserver[.]KDC\b' .))))

# Runs three nodes with tiered topics through kill -9 and store outages for TIME, deletes their disks
# and restores the cluster. Needs SeaweedFS. The nodes' logs stay in bin/_artifacts.
tiered-kill:
	@mkdir -p bin; rm -rf bin/_artifacts
	PATH="$$PATH:$(CURDIR)/bin/_seaweedfs/bin" ODRADEK_TEST_SERVERS=1 $(GO) test ./jepsen/live -count 1 \
		-run TestTieredStorage -v -timeout 0 -artifacts -outputdir "$(CURDIR)/bin" -tiered-time $(TIME)

# Measures remote reads, produce latency during uploads, and memory. Needs SeaweedFS.
tiered-bench: binary
	PATH="$$PATH:$(CURDIR)/bin/_seaweedfs/bin" bin/odradek bench tiered

# Starts nodes from the Compose file and the Helm chart, and checks the alerts and the dashboard.
# Needs helm, docker-compose, prometheus and promtool, which .ci/servers installs.
deploy: binary
	PATH="$(CURDIR)/bin:$$PATH:$(CURDIR)/bin/_deploy/bin:$(CURDIR)/bin/_prometheus/usr/bin" \
		ODRADEK_TEST_SERVERS=1 $(GO) test ./deploy -count 1 -parallel 2 -timeout 5m

# Tests the console and `odradek learn` in a browser. Needs Chromium, Node.js and the npm packages,
# which .ci/servers installs.
browser: binary
	$(NPM) test -- '$(SPECS)'

# Builds the playground in bin/site, as static files for any web host.
site:
	rm -rf bin/site && mkdir -p bin/site
	GOOS=js GOARCH=wasm $(GO_BATCH) build -trimpath -ldflags '-s -w' -o bin/site/odradek.wasm \
		./lab/playground/wasm
	gzip -n bin/site/odradek.wasm
	install -m 644 lab/playground/site/static/* sim/page/pagekit/*.js \
		sim/page/pagekit/*.css "$$($(GO) env GOROOT)/lib/wasm/wasm_exec.js" bin/site
	sed "s/data-program-bytes=\"0/data-program-bytes=\"$$(wc -c < bin/site/odradek.wasm.gz)/" \
		lab/playground/site/static/index.html > bin/site/index.html
	@echo "bin/site: $$(cat bin/site/* | wc -c) bytes"

# Runs the playground's browser tests on the static files.
browser-site: binary site
	PLAYGROUND_SITE="$(CURDIR)/bin/site" $(NPM) test -- 'playground[^/]*spec'

# Measures the playground's response times: served, then static.
playground-bench: binary site
	PLAYGROUND_BENCH=1 $(NPM) test -- playground-latency
	PLAYGROUND_BENCH=1 PLAYGROUND_SITE="$(CURDIR)/bin/site" $(NPM) test -- playground-latency

# Saves every console page in bin/screenshots: light, dark and narrow.
screenshots:
	SCREENSHOTS="$(CURDIR)/bin/screenshots" $(MAKE) browser SPECS=tour.spec

# Measures the console's lists with 10,000 topics and groups, and its memory use during a live tail.
console-bench: binary
	$(NPM) run bench

# Starts a command that has the source of the release in $$tree.
WITH_RELEASE = set -e; tree=$$(mktemp -d); trap 'rm -rf "$$tree"' EXIT; \
	git archive -o "$$tree/source.tar" $(RELEASED); tar -xf "$$tree/source.tar" -C "$$tree";
RELEASED_BIN = $(CURDIR)/bin/odradek-$(RELEASED)

released-binary:
	@$(WITH_RELEASE) $(GO_BATCH) build -C "$$tree" -trimpath -o "$(RELEASED_BIN)" ./cmd/odradek

# A rolling upgrade from the released version under load, with crashes in each mix of versions.
# A stream application is upgraded and downgraded first, and each connector is upgraded.
upgrade: binary released-binary
	@$(WITH_RELEASE) RELEASED=$(RELEASED) RELEASED_TREE="$$tree" \
		$(GO) test -count 1 -parallel 8 -run '^TestUpgrade$$' ./streams
	PATH="$$PATH:$(CURDIR)/bin/_seaweedfs/bin" ODRADEK_TEST_SERVERS=1 \
		ODRADEK_BIN="$(CURDIR)/bin/odradek" RELEASED=$(RELEASED) RELEASED_BIN="$(RELEASED_BIN)" \
		$(GO) test -count 1 -parallel 3 -run Upgrade ./connect/internal/integration \
		./cmd/odradek/internal/servers
	bin/odradek jepsen kill --nodes 3 --rounds 16 --groups 2 --transactions 2 \
		--upgrade-from "$(RELEASED_BIN)"

upgrade-previous: binary
	for release in $(PREVIOUS); do \
		$(MAKE) --no-print-directory --assume-old=binary upgrade RELEASED=$$release || exit 1; done

# Runs a pipeline of all features through a rolling upgrade, a lost node and the loss of all disks.
# Needs PostgreSQL and SeaweedFS. The logs stay in bin/_platform.
platform: binary released-binary
	@rm -rf bin/_platform; mkdir bin/_platform
	PATH="$$PATH:$(CURDIR)/bin/_seaweedfs/bin" ODRADEK_TEST_SERVERS=1 \
		ODRADEK_BIN="$(CURDIR)/bin/odradek" RELEASED_BIN="$(RELEASED_BIN)" .ci/unskipped $(GO) test \
		./dev/platform -timeout 20m -artifacts -outputdir "$(CURDIR)/bin/_platform"

# Six nodes under load lose one and gain two, and must heal without a command. Also tests the healer
# through an upgrade and a downgrade. MIB=1024 is the measurement. The logs stay in bin/_healing.
HEALING_TESTS := ^TestHealing
healing: released-binary
	@rm -rf bin/_healing; mkdir bin/_healing
	RELEASED_BIN="$(RELEASED_BIN)" $(GO) test ./jepsen/live -count 1 -run '$(HEALING_TESTS)' -v -timeout 30m \
		-artifacts -outputdir "$(CURDIR)/bin/_healing" -healing-mib $(MIB)

# The healer through an upgrade from 0.4, the last release without one, and a downgrade to it.
healing-previous:
	$(MAKE) --no-print-directory healing RELEASED=0ba547a1 HEALING_TESTS='^TestHealing.+grade'

# Starts a command that needs Java and Apache Kafka's jars. Unless KAFKA_CLASSPATH names them, it
# fetches them with Maven.
WITH_KAFKA = set -e; KAFKA_CLASSPATH="$${KAFKA_CLASSPATH:-$$(.ci/kafka)}"; export KAFKA_CLASSPATH;

# Replaces the nodes of an Apache Kafka cluster, version 3.9 to 4.4, under load and puts them back.
# The kerberos case needs MIT's KDC.
migration: binary
	$(WITH_KAFKA) $(GO) run ./dev/conformance -binary "$(CURDIR)/bin/odradek" -long migration -run '$(CASES)'

# The cases that `make conformance` skips without Kafka's jars, and those that then lack Java members.
kafka-conformance: binary
	$(WITH_KAFKA) $(GO) run ./dev/conformance -binary "$(CURDIR)/bin/odradek" -kafka
	$(WITH_KAFKA) $(GO) run ./dev/conformance -binary "$(CURDIR)/bin/odradek" \
		-run '^groups/(mixed|upgrade|kill-9)$$'

# Checks the recorded results of Kafka's batch classes against those classes.
kafka-oracle:
	$(WITH_KAFKA) .ci/unskipped $(GO) test -run '^TestKafkaOracle$$' ./core/batch

# Compares the Avro parser, printer and compatibility check with Apache Avro's Java library. Needs
# Java and Maven. AVRO_FLAGS=-record rewrites the sample of its results that `go test` checks.
avro-java:
	mvn -q -B -f schema/avro/testdata/java/pom.xml -DoutputDirectory="$(CURDIR)/bin/_avro" \
		org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies
	$(GO) test -count 1 -v -run '^TestJava$$' ./schema/avro -jars "$(CURDIR)/bin/_avro" \
		$(AVRO_FLAGS)

# Compares the JSON Schema parser with the libraries of Confluent's registry. Needs Java and Maven.
jsonschema-java:
	mvn -q -B -f schema/jsonschema/testdata/java/pom.xml \
		-DoutputDirectory="$(CURDIR)/bin/_jsonschema" \
		org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies
	$(GO) test -count 1 -v -run '^TestJava$$' ./schema/jsonschema \
		-jars "$(CURDIR)/bin/_jsonschema"

# Transfers BYTES of text between all clients with every codec.
real-input:
	$(GO) run ./dev/conformance -long real-input -bytes $(BYTES)
# Measures recovery after kill -9 with 1,000 active partitions. The limit is 1 s plus 1 s per GiB
# of journal. Data is written to the temporary directory, which should be on a disk.
restart: binary
	bin/odradek jepsen kill --rounds 20 --load 3s --bulk-partitions 1000 \
		--bulk-mib $$((1024 * $(GIB)))

# For benchstat: make bench > new.txt
bench:
	@$(GO) test -run '^$$' -bench . -benchmem -count 5 ./...

# Measures Odradek against the Apache Kafka in CLASSPATH, and rewrites the table and the chart at the
# top of docs/reference/measurements.md. Takes about an hour, on an otherwise idle machine.
headline:
	@$(GO) run ./dev/bench/headline -check -rows '$(ROWS)'
	@$(MAKE) --no-print-directory binary
	$(GO) run ./dev/bench/headline -rows '$(ROWS)' -dir '$(DIR)' -baseline '$(BASELINE)' \
		$(call flag,$(RESUME),-resume)

# Rewrites that table and chart from docs/reference/headline.json.
headline-render:
	$(GO) run ./dev/bench/headline -render

# Regenerates docs/reference, checks links, symbols and commands in the docs, and prints the words
# per page. Pages that need internal packages are the golden files of tests.
docs:
	$(GO) test -run '^Test[A-Za-z]*Reference(Page)?$$' ./cmd/odradek ./connect/internal/integration \
		./lab/scenario ./node/internal/metrics -rewrite
	$(GO) test -run '^TestDocumentedCommandsExist$$' ./cmd/odradek
	$(GO) run ./dev/docs

# Reports the sizes of the stripped binaries, and of the archives that the compiler writes for our
# packages, which predict the time of a build. If those jump, a generic type has probably become
# reachable from many packages: see core/base/opaque. Raise the limit for ordinary growth.
ARCHIVES_MB_MAX := 560
size:
	@. .ci/env; $(GO) build -ldflags "-s -w" -o bin/stripped/ ./cmd/odradek ./cmd/odradekd
	@for program in bin/stripped/*; do echo "$$program: $$(wc -c < $$program) bytes"; done
	@. .ci/env; $(GO) list -deps -export -f '{{.ImportPath}} {{.Export}}' ./cmd/odradek > bin/archives.txt
	@grep ^odradek/ bin/archives.txt | while read -r package file; do echo "$$(wc -c < "$$file") $$package"; done | \
		sort -rn | awk '{ total += $$1 / 1e6 } NR <= 10 { printf "%5.1f MB  %s\n", $$1 / 1e6, $$2 } \
			END { printf "%5.0f MB  in %d archives; the limit is $(ARCHIVES_MB_MAX)\n", total, NR; \
				exit total > $(ARCHIVES_MB_MAX) }'

# Builds the release archives, Debian packages and container image in dist/.
dist:
	$(GO) run ./dev/dist

# Builds and tests the modules of docs/guides/embedding.md and docs/guides/streams.md outside the checkout.
embedding:
	$(GO) test ./node -count 1 -run '^TestDocumented.*Module$$' -external-module

# The gate's short runs. Each is a part of a target of `make ci`.
smoke-seeds: binary
	$(call seeds-twice,1-20)
	bin/odradek sim run --seeds 21-100

smoke-clients: binary
	$(GO) run ./dev/conformance -binary "$(CURDIR)/bin/odradek" \
		-run '^(lines/.*/zstd|records/.*|admin/topics|groups/mixed)$$'

smoke-applications: binary
	LONG_TESTS= $(TEST_APPLICATIONS) -run '^TestExamples$$'
	LONG_TESTS= $(GO) test -tags synctests $(SIMTEST)

smoke-browser: binary
	$(NPM) test -- '(records|transactions|guard|topics|playground)[.]spec'

# The quick suite's sizes, with the real servers.
smoke-postgres:
	LONG_TESTS= ODRADEK_TEST_SERVERS=1 .ci/unskipped $(GO) test -run 'TestReplicaConverges|RoundTrip' \
		./connect/postgres/internal/source ./connect/postgres/internal/sink

smoke-s3:
	PATH="$$PATH:$(CURDIR)/bin/_seaweedfs/bin" LONG_TESTS= ODRADEK_TEST_SERVERS=1 .ci/unskipped $(GO) test \
		-run 'TestSeaweedFSContract|TestTakeover' ./netio/objectstore ./connect/s3

smoke-upgrade: binary released-binary
	bin/odradek jepsen kill --nodes 3 --rounds 4 --groups 2 --transactions 2 \
		--upgrade-from "$(RELEASED_BIN)"

# dev/ci runs two sequences of targets at once: tests that use real time in the foreground, and
# CPU-bound checks in the background, which also compiles what the foreground needs later.
# dev/ci/affected.go describes the inputs of the LONG targets.
STATIC          := api lint lint-js lint-python lint-workflows museum-check size
SMOKE           := smoke-clients smoke-browser smoke-postgres smoke-s3 tutorial smoke-upgrade \
	smoke-applications
LONG_FOREGROUND := long-rest conformance browser deploy embedding connectors kerberos race upgrade \
	platform healing applications browser-site
LONG_BACKGROUND := race-build seeds explore wasm-hashes simtest museum
RELEASE_FOREGROUND := kafka-oracle kafka-conformance migration portable-tests upgrade-previous \
	healing-previous
RELEASE_BACKGROUND := cpu-hashes darwin

# The CPU minutes that each target of `make ci` should take on two cores, from an empty build cache.
BUDGETS := api=4 lint=12 lint-js=1 lint-python=1 lint-workflows=1 museum-check=1 size=1 \
	race-build=8 race=12 long-rest=15 seeds=7 museum=10 wasm-hashes=5 \
	conformance=2 browser=3 browser-site=1 deploy=1 embedding=1 connectors=3 kerberos=1 upgrade=2 \
	platform=1 healing=1 applications=2 tutorial=1 explore=1 simtest=4

flag = $(if $(filter-out 0 false no,$(1)),$(2))
RUN_TIER = . .ci/env && $(GO) build -o bin/ci ./dev/ci && exec bin/ci -dir bin/_ci/$@ -only '$(ONLY)' \
	$(call flag,$(FAILED),-failed) $(call flag,$(LIST),-list) $(call flag,$(JSON),-json) \
	$(if $(findstring i,$(firstword -$(MAKEFLAGS))),$(error omit -i: it would record failures as passes))

gate:
	@$(RUN_TIER) -foreground '$(SMOKE)' -background '$(STATIC) smoke-seeds'

affected:
	@$(RUN_TIER) -foreground '$(LONG_FOREGROUND) portable-tests' -background '$(LONG_BACKGROUND)' \
		-since '$(SINCE)'

ci:
	@$(RUN_TIER) -foreground '$(LONG_FOREGROUND) tutorial' -background '$(STATIC) $(LONG_BACKGROUND)' \
		-budgets '$(BUDGETS)'

release-check:
	@$(RUN_TIER) -foreground '$(RELEASE_FOREGROUND)' -background '$(RELEASE_BACKGROUND)'
