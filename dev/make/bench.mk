# Measurements. docs/reference/measurements.md has their results.
#
# GIB=10          data size for `make restart`
# ROWS=lz4,bulk   the benchmarks of `make headline` (default: all)
# RESUME=1        headline: skip the benchmarks that have a result from the last 24 hours
# BASELINE=./old  headline: another build that takes turns too; the ratios to it are only printed
# DIR=/mnt/data   headline: where the nodes store their data (default: the temporary directory)

GIB      ?= 10
ROWS     :=
RESUME   :=
BASELINE :=
DIR      :=

.PHONY: bench headline headline-render restart tiered-bench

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

# Measures recovery after kill -9 with 1,000 active partitions. The limit is 1 s plus 1 s per GiB
# of journal. Data is written to the temporary directory, which should be on a disk.
restart: binary
	bin/odradek jepsen kill --rounds 20 --load 3s --bulk-partitions 1000 \
		--bulk-mib $$((1024 * $(GIB)))

# Measures remote reads, produce latency during uploads, and memory. Needs SeaweedFS.
tiered-bench: binary
	PATH="$$PATH:$(CURDIR)/bin/_seaweedfs/bin" bin/odradek bench tiered
