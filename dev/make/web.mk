# The web pages: the console, the timeline and the playground.
#
# SPECS=topics    the test files of `make browser`, as a regular expression (default: all)

.PHONY: browser site browser-site playground-bench screenshots console-bench

# .ci/servers installs Node.js here if the system has none that is recent enough.
NPM := PATH="$(CURDIR)/bin/_node/bin:$$PATH" npm -s --prefix dev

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
