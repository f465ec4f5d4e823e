# Tests with real clients, servers and disks. .ci/servers installs what they need.
#
# TIME=5m         how long `make tiered-kill` injects faults
# CASES=static    the cases of `make disk-faults`, as a regular expression (default: all)

TIME := 5m

.PHONY: tutorial conformance connectors kerberos tiered-kill deploy full-disk power-loss
.PHONY: disk-faults

# Runs the commands of the tutorial and of the pipeline guide. Needs PostgreSQL and SeaweedFS.
tutorial: binary
	PATH="$$PATH:$(CURDIR)/bin/_seaweedfs/bin" ODRADEK_TEST_SERVERS=1 ODRADEK_BIN="$(CURDIR)/bin/odradek" \
		.ci/unskipped $(GO) test -run '^Test(Tutorial|Pipeline)$$' ./dev/docs

# Runs real clients against a broker built from this tree.
conformance: binary
	$(GO) run ./dev/conformance -binary "$(CURDIR)/bin/odradek"

# Tests the connectors against real servers with the race detector, compares copies of random
# databases with their sources, and runs each fault of the kill test once.
# Needs the system's PostgreSQL, PostgreSQL 18, SeaweedFS and logrotate, which
# .ci/servers installs. Also runs a short `make tiered-kill`.
connectors: binary
	PATH="$$PATH:$(CURDIR)/bin/_seaweedfs/bin" ODRADEK_TEST_SERVERS=1 $(RACE) -count 1 $(CONNECTORS_RACE)
	PGBIN="$(CURDIR)/bin/_postgres18/bin" ODRADEK_TEST_SERVERS=1 \
		$(GO) test ./connect/postgres/... -count 1
	ODRADEK_TEST_SERVERS=1 ODRADEK_BIN="$(CURDIR)/bin/odradek" .ci/unskipped $(GO) test -count 1 \
		-parallel 4 ./connect/postgres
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
		-run TestTieredStorage -v -artifacts -outputdir "$(CURDIR)/bin" -tiered-time $(TIME)

# Starts nodes from the Compose file and the Helm chart, and checks the alerts and the dashboard.
# Needs helm, docker-compose, prometheus and promtool, which .ci/servers installs.
deploy: binary
	PATH="$(CURDIR)/bin:$$PATH:$(CURDIR)/bin/_deploy/bin:$(CURDIR)/bin/_prometheus/usr/bin" \
		ODRADEK_TEST_SERVERS=1 $(GO) test ./deploy -count 1 -parallel 2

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
		$(GO) test ./jepsen/live -run TestPowerLoss -v -power-disk $(CURDIR)/bin/power; \
		code=$$?; umount bin/power; rm -f bin/power.img; exit $$code

# Runs three nodes under load through missing, stalled, hung, full and corrupt disks, on ext4 images.
# Requires root.
disk-faults:
	unshare -m $(GO) test ./jepsen/live -run TestDiskFaults -v -disk-faults '$(or $(CASES),.)'
