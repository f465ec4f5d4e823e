# The tiers of continuous integration. Each continues after a failure, and logs to bin/_ci.
#
# SINCE=main      the commit for `make affected`
# FAILED=1        skip the targets that passed in the last run
# ONLY='api race' run only these targets
# LIST=1 JSON=1   only print the targets; print JSON

SINCE  ?= main
FAILED :=
ONLY   :=
LIST   :=
JSON   :=

.PHONY: gate affected ci release-check smoke-seeds smoke-clients smoke-applications smoke-browser
.PHONY: smoke-postgres smoke-s3 smoke-upgrade

# dev/ci runs two sequences of targets at once: tests that use real time in the foreground, and
# CPU-bound checks in the background, which also compiles what the foreground needs later.
# dev/ci/affected.go describes the inputs of the LONG targets.
STATIC          := api lint lint-js lint-python lint-workflows museum-check size
SMOKE           := smoke-clients smoke-browser smoke-postgres smoke-s3 tutorial smoke-upgrade \
	smoke-applications
LONG_FOREGROUND := long-rest conformance browser deploy embedding connectors kerberos race upgrade \
	platform healing applications browser-site
LONG_BACKGROUND := race-build seeds explore wasm-hashes simtest museum
RELEASE_FOREGROUND := kafka-oracle kafka-conformance kafka-exactly-once migration portable-tests \
	upgrade-previous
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
	@$(RUN_TIER) -foreground '$(SMOKE)' -background '$(STATIC) smoke-seeds' -timeout 40m

affected:
	@$(RUN_TIER) -foreground '$(LONG_FOREGROUND) portable-tests' -background '$(LONG_BACKGROUND)' \
		-since '$(SINCE)'

ci:
	@$(RUN_TIER) -foreground '$(LONG_FOREGROUND) tutorial' -background '$(STATIC) $(LONG_BACKGROUND)' \
		-budgets '$(BUDGETS)'

release-check:
	@$(RUN_TIER) -foreground '$(RELEASE_FOREGROUND)' -background '$(RELEASE_BACKGROUND)'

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
