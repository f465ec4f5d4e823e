# Static checks besides `make lint`.

.PHONY: fmt-js lint-js lint-python lint-workflows api size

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

# Fails if a package that the root doc.go of RELEASED lists has changed incompatibly since then.
# apidiff itself exits with 0 whatever it finds. It compares a type of another package only by its
# name and import path, even behind an alias, so a public package should declare its own types.
# IGNORE_MOVES drops a change that is only the new path of an internal package.
IGNORE_MOVES := sed -E '/internal\//{ s|odradek/[a-z0-9/]*internal/([a-z0-9]+/)*||g; \
	/: changed from (.*) to \1$$/d; }'
api:
	@$(GO) build -modfile=dev/tools.mod -o bin/apidiff golang.org/x/exp/cmd/apidiff
	@$(WITH_RELEASE) export GOFLAGS="$$GOFLAGS -trimpath"; broken=; \
		packages=$$(grep -oE '\[odradek/[^]]+\]' "$$tree/doc.go"); \
		for package in $$(echo "$$packages" | tr -d '[]'); do \
			(cd "$$tree"; "$(CURDIR)/bin/apidiff" -w released.api $$package); \
			changes=$$(bin/apidiff -incompatible "$$tree/released.api" $$package); \
			changes=$$(printf '%s\n' "$$changes" | $(IGNORE_MOVES)); \
			test -z "$$changes" || { printf '%s:\n%s\n' $$package "$$changes"; broken=1; }; \
		done; \
		test -z "$$broken" || { echo "the Go API is incompatible with $(RELEASED)"; exit 1; }
	@echo "the Go API is compatible with $(RELEASED)"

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
