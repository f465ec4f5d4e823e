# Upgrades from earlier releases.
#
# MIB=96          data size for `make healing`; from 512, moves have the default throttle

MIB := 96

.PHONY: released-binary upgrade upgrade-previous platform healing

# Starts a command that has the source of the release in $$tree.
WITH_RELEASE = set -e; tree=$$(mktemp -d); trap 'rm -rf "$$tree"' EXIT; \
	git archive -o "$$tree/source.tar" $(RELEASED); tar -xf "$$tree/source.tar" -C "$$tree";
RELEASED_BIN = $(CURDIR)/bin/odradek-$(RELEASED)

released-binary:
	@$(WITH_RELEASE) $(GO_BATCH) build -C "$$tree" -trimpath -o "$(RELEASED_BIN)" ./cmd/odradek

# The releases in PREVIOUS support neither a rolling upgrade nor a downgrade.
STOP_ALL = $(filter $(RELEASED),$(PREVIOUS))

# A rolling upgrade from the released version under load, with crashes in each mix of versions.
# A stream application is upgraded and downgraded first, and each connector is upgraded.
upgrade: binary released-binary
	@$(WITH_RELEASE) RELEASED=$(RELEASED) RELEASED_TREE="$$tree" STOP_ALL=$(STOP_ALL) \
		$(GO) test -count 1 -parallel 8 -run '^TestUpgrade$$' ./streams
	PATH="$$PATH:$(CURDIR)/bin/_seaweedfs/bin" ODRADEK_TEST_SERVERS=1 STOP_ALL=$(STOP_ALL) \
		ODRADEK_BIN="$(CURDIR)/bin/odradek" RELEASED=$(RELEASED) RELEASED_BIN="$(RELEASED_BIN)" \
		$(GO) test -count 1 -parallel 3 -run Upgrade ./connect/internal/integration \
		./cmd/odradek/internal/servers
ifeq ($(STOP_ALL),)
	bin/odradek jepsen kill --nodes 3 --rounds 16 --groups 2 --transactions 2 \
		--upgrade-from "$(RELEASED_BIN)"
endif

# Stops the applications, connectors and registry of each earlier release, and continues from their
# state. TestReleasedDirectoriesOpenWithoutLoss covers the log directories of these releases.
upgrade-previous: binary
	for release in $(PREVIOUS); do \
		$(MAKE) --no-print-directory --assume-old=binary upgrade RELEASED=$$release || exit 1; done

# Runs a pipeline of all features through a rolling upgrade, a lost node and the loss of all disks.
# Needs PostgreSQL and SeaweedFS. The logs stay in bin/_platform.
platform: binary released-binary
	@rm -rf bin/_platform; mkdir bin/_platform
	PATH="$$PATH:$(CURDIR)/bin/_seaweedfs/bin" ODRADEK_TEST_SERVERS=1 \
		ODRADEK_BIN="$(CURDIR)/bin/odradek" RELEASED_BIN="$(RELEASED_BIN)" .ci/unskipped $(GO) test \
		./dev/platform -artifacts -outputdir "$(CURDIR)/bin/_platform"

# Six nodes under load lose one and gain two, and must heal without a command. Also tests the healer
# through a downgrade and an upgrade. MIB=1024 is the measurement. The logs stay in bin/_healing.
healing: released-binary
	@rm -rf bin/_healing; mkdir bin/_healing
	RELEASED_BIN="$(RELEASED_BIN)" $(GO) test ./jepsen/live -count 1 -run '^TestHealing' -v \
		-artifacts -outputdir "$(CURDIR)/bin/_healing" -healing-mib $(MIB)
