# Campaigns and searches in the simulator.
#
# SEEDS=121-200   the default seeds that `make seeds` runs once, besides those of its tests
# ROUNDS=0-49     rounds of 2,000 seeds for `make cluster-seeds`
# MINUTES=10      the duration of each half of `make soak`: soak-components and soak-runs

SEEDS   ?= 121-200
ROUNDS  ?= 0-49
MINUTES ?= 10

.PHONY: seeds explore same-hashes wasm-hashes cpu-hashes hashes-noasm hashes-arm64 hashes-wasm
.PHONY: hashes-native cluster-seeds soak soak-components soak-runs museum-seeds museum museum-check
.PHONY: applications simtest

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
	$(GO) test -skip 'Campaign$$' $(CAMPAIGNS)
	$(call seeds-twice,101-120)
	bin/odradek sim run --seeds $(SEEDS)
	for part in "9-40 disks" "1-15 requests" "1-10 races" "1-3 io-errors" "5-20 tiered" "1-4 crash-images"; do \
		set -- $$part; bin/odradek sim run --seeds $$1 --workload $$2 || exit 1; done
	ODRADEK_SEED=1-200 $(GO) test ./streams/streamstest/internal/simulation -run $(BROAD_CAMPAIGNS)
	ODRADEK_SEED=1-20 $(GO) test ./streams/streamstest/internal/simulation -run 'Campaign$$' -skip $(BROAD_CAMPAIGNS)
	ODRADEK_SEED=1-200 $(GO) test ./connect/internal/simulation -run TestCampaign
	ODRADEK_SEED=1-50 $(GO) test ./connect/internal/simulation -run RestoreCampaign
	ODRADEK_SEED=1-150 $(GO) test ./schema/registry/internal/simulation -run Campaign

# A short guided search from an empty corpus. It is the same search on every machine with up to 8 cores.
explore: binary
	rm -rf bin/_explore
	bin/odradek sim explore --seed 1 --runs 20 --dir bin/_explore

# A run has the same hash on every platform. This needs Node.js and qemu-user (see .ci/servers).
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

# Looks for new failures with fresh seeds: in the component simulators, then in whole runs.
soak: soak-components soak-runs

soak-components:
	$(GO) run ./dev/soak --time $(MINUTES)m $(addprefix ./,$(PACKAGES))

# Each second has 10,000 seeds of its own, so that a later soak repeats none.
soak-runs:
	@start=$$(date +%s); end=$$((start + 60 * $(MINUTES))); from=$$((start * 10000)); \
	while [ $$(date +%s) -lt $$end ]; do \
		echo "seeds $$from-$$((from + 199))"; \
		$(GO) run ./cmd/odradek sim run --seeds $$from-$$((from + 199)) || exit 1; \
		from=$$((from + 200)); \
	done

# PACKAGES as plain directories. The go command expands patterns, and reports a misspelled name.
DIRS = $(if $(PACKAGES),$(patsubst odradek/%,%, \
	$(call go-list,-find $(addprefix ./,$(PACKAGES)),PACKAGES must list directories of Go packages)))

# Checks that the simulator detects each planted bug in dev/museum/bugs. Cached seeds are tried first, and
# museum-seeds also regenerates that cache.
museum-seeds: MUSEUM_FLAGS = --write
museum museum-seeds:
	$(GO) run ./dev/museum --known $(MUSEUM_FLAGS) $(if $(PACKAGES),--packages "$$(echo $(DIRS) | tr ' ' ,)")

# Checks only that each planted bug still applies.
museum-check:
	$(GO) run ./dev/museum --check

TEST_APPLICATIONS = ODRADEK_BIN="$(CURDIR)/bin/odradek" .ci/unskipped $(GO) test \
	./dev/conformance/internal/applications -parallel 4

# Runs the Python examples, kcat and a Java application against `odradek sim serve`.
applications: binary
	$(TEST_APPLICATIONS)

# Tests sim/simtest, also from another module. The Go example's seeds use the seeded runtime,
# so that they are the same runs every time. The last step runs a probe on each Go release that
# cmd/seededtest supports, and downloads the toolchains.
simtest:
	$(GO) test -tags synctests ./sim/simtest/...
	.ci/unskipped $(GO) run ./cmd/seededtest -run 'Franz|Seeded' ./sim/simtest
	$(GO) run ./cmd/seededtest -v ./examples/billing
	.ci/unskipped $(GO) test -tags synctests -run '^TestDocumentedModule' ./sim/simtest \
		-external-module -seeded-runtime
	.ci/unskipped $(GO) test ./cmd/seededtest -seeded-runtime
