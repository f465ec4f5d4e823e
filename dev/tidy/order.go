package main

import (
	"fmt"
	"go/ast"
	"slices"
	"strconv"
	"strings"
)

// importOrder is the layering of the repository's packages. "a < b" means that b may import a and
// everything that a may import. Names in the same comma-separated list may not import each other. A
// name also covers its subpackages, unless they are listed separately.
//
// This is the architecture. Do not change it to make a build pass: a change here must agree with
// docs/internals/architecture.md.
const importOrder = `
	# The broker.
	core/assert, core/kafka, core/base
		< core/order, core/batch, core/pattern, core/task, core/acl
		< core/env, core/compact
		< core/wire, core/journal
		< core/log, core/coordinator, core/sharepartition
		< replica, core/metadata/record, core/metadata/config;
	core/metadata/record, core/metadata/config
		< core/metadata/image, core/quota, core/telemetry, core/sasl, controller/raft
		< controller;
	replica, controller < broker;
	core/env < core/internal/chunked < core/journal;

	# Formats that the broker shares with its tools.
	core/base/textsum < core/journal;
	core/log/logholes < core/log;
	core/coordinator < core/coordinator/shadowlog < broker;
	core/kafka < core/variant < core/env;
	core/env < core/protocol/walltime
		< core/log, core/coordinator, core/remote;
	core/protocol/wiretag < core/protocol/dirstate, core/remote
		< controller, client/admin;
	core/env, core/base/textsum < core/remote;
	core/kafka, core/protocol/wiretag < core/protocol/ancestry, core/protocol/statetopic
		< core/metadata/config, core/remote, client/gateway;
	core/protocol/wiretag < core/protocol/unread < broker, client/admin;
	core/order < core/placement;
	core/placement, core/protocol/wiretag < core/protocol/healing
		< controller/ledger, client/admin, jepsen/live;
	core/kafka, core/protocol/wiretag < core/protocol/healing/healingconfig
		< core/metadata/config, client/gateway, jepsen/live;
	core/metadata/image < controller/ledger < controller;

	# Real I/O implements core/env. Neither netio nor diskio imports the other or the broker.
	core/wire < netio;
	core/env/admission < netio, sim;
	core/env < core/env/diskguard < netio, diskio, sim;
	diskio/volume < diskio;
	core/metadata/config < netio/certs, diskio/providers;
	core/metadata/config, netio/objectstore/s3client < netio/objectstore;
	core/env < node/logging;

	# What Kafka clients share. These packages may use the system clock.
	netio/wait < client/gateway, netio/kerberos, client/admin;
	core/batch < client/rawfetch < client/gateway, client/admin;
	core/batch, core/order < client/gateway < client/manifest;
	core/sasl < netio/kerberos < client/clientconfig;
	core/metadata/config < client/connectapi < client/admin;
	client/rawconn, client/clientconfig, netio/httpguard
		< client/saslcheck;
	core/quota, core/sasl < client/admin;
	core/metadata/config, core/protocol/dirstate, core/remote
		< client/admin/tiered
		< client/admin/restore;

	# Schemas. The registry is a Kafka client too.
	core/protocol/originheader < schema, streams;
	client/gateway, schema < schema/registry;
	schema/registry, client/saslcheck
		< schema/registry/api
		< schema/registry/registrytest;

	# The simulator, and the checkers of simulated and real runs.
	core/order < jepsen/check < jepsen/history < sim, jepsen/live;
	core/wire, core/protocol/dirstate < jepsen/oracle;
	core/env < sim/simobjects;
	broker, jepsen/check, jepsen/oracle, client/gateway, node/logging,
		client/admin/restore, sim/simobjects < sim;
	core/log, core/metadata/config < sim/logaudit < sim;
	sim < sim < sim/campaign, sim/oracle, sim/testbed, sim/apprun < cmd;
	sim/apprun < sim/simtest/internal/control < sim/simtest < examples;
	sim/apprun, schema/registry/api < sim/apprun/labregistry < cmd;
	sim/apprun/labregistry, sim/simtest < sim/simtest/registrytest < examples;
	sim/page/pagekit < sim;
	sim/apprun, netio/httpguard < lab/playground < cmd;

	# A real node, which links neither the simulator nor the command line.
	node/logging, netio/certs < node/nodeopts;
	core/protocol/dirstate < node/logdir;
	core/metadata/record, diskio, netio/wait, node/nodeopts < node/logdir;
	client/clientconfig, netio/certs < node/nodelogin;
	core/telemetry < node/internal/clientmetrics;
	broker, netio, diskio/providers, node/memlimit, node/version,
		client/rawconn,
		node/nodelogin, node/logdir, node/internal/clientmetrics,
		netio/objectstore, netio/httpguard < node;

	# Streams and connectors are Kafka clients. Only their test packages link the broker.
	client/manifest < streams;
	schema/registry, streams < streams/schemas;
	sim/testbed, streams < streams/streamstest;
	diskio/providers, netio/certs, client/clientconfig, client/connectapi,
		client/gateway, client/truncation, schema,
		netio/objectstore/s3client, client/saslcheck < connect;
	connect, sim/testbed < connect/internal/simulation;
	connect, streams/schemas, streams/streamstest < examples;

	# Test support.
	netio/wait < dev/testkit/suite
		< dev/testkit/enumerate, dev/testkit/swarm;
	core/env < dev/testkit/enumerate;
	sim/coverage/branchcount, sim/exempt, sim/requestfuzz < sim;
	core/env, dev/testkit/suite < core/env/envtest;
	core/env < netio/objectstore/objecttest;
	core/base < dev/testkit/script;
	core/assert, dev/testkit/script < dev/testkit/golden;
	netio/loopback, jepsen/process, netio/wait
		< jepsen/testserver;
	connect, streams, jepsen/check, jepsen/testserver < jepsen/live;
	jepsen/testserver, netio/certs < deploy;

	# Programs. The web console is a Kafka client.
	netio/certs, client/admin, client/connectapi, client/truncation,
		schema, netio/httpguard, client/saslcheck,
		node/logging, netio/loopback < cmd/odradek/internal/console;
	node, jepsen/live, streams/schemas, streams/streamstest, cmd/odradek/internal/console,
		schema/registry/api < cmd;
`

// testOrder lists the additional imports that tests may use.
const testOrder = `
	dev/testkit/script < lab/course;
	dev/testkit/golden < core/journal, core/log, sim/apprun, core/remote, jepsen, cmd;
	dev/testkit/golden < node/internal/metrics;
	dev/testkit/script < core/compact, core/coordinator, core/sharepartition,
		core/metadata/record, replica, controller, controller/raft, broker, cmd;
	netio/wait, netio/objectstore < client/admin/restore;
	sim/simobjects < broker, client/admin/tiered, core/remote, node, cmd;
	sim/requestfuzz < core/wire, broker;
	core/journal < core/env/diskguard;
	core/coordinator/shadowlog < core/coordinator;
	sim, sim/campaign, sim/oracle, sim/testbed < sim;
	sim/logaudit < broker;
	sim/apprun < jepsen/live;
	core/env/envtest < sim, netio, diskio, cmd;
	netio/objectstore/objecttest < sim, netio/objectstore;
	jepsen/testserver < netio/objectstore, netio/kerberos;
	diskio, netio/certs, jepsen/process < netio;
	netio/loopback, jepsen/testserver < node;
	dev/testkit/golden, netio/certs, node < client/gateway, streams/streamstest < streams;
	jepsen/process, jepsen/live < streams;
	node, streams/streamstest < streams/schemas;
	node < schema/registry < connect, schema, streams/schemas, cmd;
	client/admin < node;
	node < client/truncation, client/admin/restore;
	dev/testkit/golden, jepsen/process, node < connect, examples;
	connect, client/admin/tiered, core/remote, client/admin/restore,
		netio/objectstore < connect/internal/integration;
`

// moduleOrder lists the packages that may import each third-party module, as "modules < packages".
// "^p" stands for package p and every package that importOrder allows to import p. "tests" matches
// every test file. The relation is not transitive.
const moduleOrder = `
	github.com/twmb/franz-go/pkg/kmsg
		< ^core/wire, jepsen, client/gateway, streams/internal/assign, connect,
		client/rawconn, core/protocol/dirstate, core/remote, core/protocol,
		client/saslcheck, schema/registry/api, client/rawfetch, tests;
	github.com/twmb/franz-go/pkg/kgo, github.com/twmb/franz-go/pkg/kadm,
		github.com/twmb/franz-go/pkg/kversion
		< jepsen/live, client/admin, client/gateway, streams, connect, node/nodetest, cmd,
		client/rawfetch, client/truncation, examples/connector, examples/billing,
		tests;
	github.com/twmb/franz-go/pkg/kerr
		< jepsen/live, client/admin, client/admin/restore, client/gateway, sim/gateway,
		connect, node, cmd, client/saslcheck, schema/registry/api,
		client/rawconn, client/rawfetch, netio/kerberos,
		sim/apprun, tests;
	github.com/jcmturner/gokrb5/v8, github.com/jcmturner/gofork
		< netio/kerberos, dev/conformance, tests;
	github.com/twmb/franz-go/pkg/sasl
		< netio/kerberos, core/sasl, client/clientconfig,
		client/gateway/franz, client/saslcheck, schema/registry/api,
		client/rawconn, node/nodelogin, connect, node,
		cmd, tests;
	github.com/go-jose/go-jose/v4 < core/sasl, node/nodelogin, tests;
	github.com/anishathalye/porcupine < jepsen/check, jepsen/history/checker;
	pgregory.net/rapid, github.com/google/go-cmp/cmp
		< sim, core/env/envtest, dev/testkit/script, dev/testkit/suite,
		dev/testkit/enumerate, dev/testkit/swarm, tests;
	github.com/klauspost/compress, github.com/pierrec/lz4/v4
		< core/batch, connect/s3, connect/file, client/manifest,
		cmd/odradek/internal/bench;
	github.com/golang/snappy < core/batch;
	github.com/yuin/goldmark < lab/playground;
	gonum.org/v1/gonum/mathext < lab/sweep;
	github.com/gofrs/flock < streams;
	github.com/tidwall/btree < streams, schema/registry/state;
	github.com/cockroachdb/pebble/v2 < streams/pebblestore;
	github.com/jackc/pgx/v5, github.com/jackc/pglogrepl
		< connect/postgres, jepsen/testserver, jepsen/live, cmd, tests;
	github.com/minio/minio-go/v7
		< connect/s3, netio/objectstore/s3client, netio/objectstore,
		jepsen/testserver;
	github.com/parquet-go/parquet-go < connect/s3, connect/internal/integration,
		jepsen/testserver;
	github.com/johannesboyne/gofakes3, go.yaml.in/yaml/v3 < tests;
	golang.org/x/crypto/x509roots/fallback < cmd;
	github.com/bmatcuk/doublestar/v4, github.com/ulikunitz/xz < connect/file;
	golang.org/x/net/http/httpproxy < connect/internal/httptransport;
	github.com/twmb/avro < streams/schemas, tests;
	google.golang.org/protobuf < schema, connect/internal/convert, streams/schemas, tests;
	github.com/bufbuild/protocompile, github.com/jhump/protoreflect/v2 < schema/protobuf;
	github.com/santhosh-tekuri/jsonschema/v6, github.com/dlclark/regexp2/v2
		< schema/jsonschema;
	github.com/twmb/franz-go/pkg/sr < schema/client, dev/conformance, tests;
	github.com/rogpeppe/go-internal/diff < schema/formats;
	github.com/dchest/siphash < core/compact;
	github.com/zeebo/xxh3
		< core/coordinator, netio/objectstore, streams/internal/table;
	software.sslmate.com/src/go-pkcs12, github.com/pavlo-v-chernykh/keystore-go/v4,
		github.com/youmark/pkcs8
		< netio/certs, node/nodelogin;
	golang.org/x/sys
		< netio, diskio, netio/internal/sendqueue, client/rawconn, jepsen/process,
		diskio/volume, connect/file/internal/tail, cmd;
	github.com/tidwall/gjson
		< cmd/odradek/internal/console/records, cmd/odradek/internal/records,
		schema/registry/state, sim/apprun;
	golang.org/x/term, github.com/spf13/cobra, github.com/spf13/pflag < cmd;
	github.com/VictoriaMetrics/metrics < node/internal/metrics, cmd;
	github.com/VictoriaMetrics/easyproto < node/internal/clientmetrics;
`

// order is the transitive closure of a parsed importOrder.
type order struct {
	names []string
	below map[string]map[string]bool // maps each name to the set of names that it may import
}

// parseOrder parses statements of the form "a, b < c < d;". A # starts a comment.
func parseOrder(text string) *order {
	o := &order{below: map[string]map[string]bool{}}
	for _, statement := range strings.Split(stripComments(text), ";") {
		var previous []string
		for _, tier := range strings.Split(statement, "<") {
			var names []string
			for _, name := range strings.Split(tier, ",") {
				if name = strings.TrimSpace(name); name != "" {
					names = append(names, name)
					o.put(name, previous)
				}
			}
			previous = names
		}
	}
	o.close()
	return o
}

func stripComments(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		lines[i], _, _ = strings.Cut(line, "#")
	}
	return strings.Join(lines, "\n")
}

func (o *order) put(name string, below []string) {
	if o.below[name] == nil {
		o.names = append(o.names, name)
		o.below[name] = map[string]bool{}
	}
	for _, b := range below {
		o.below[name][b] = true
	}
}

// close computes the transitive closure.
func (o *order) close() {
	for grown := true; grown; {
		grown = false
		for _, name := range o.names {
			for _, middle := range o.names {
				if !o.below[name][middle] {
					continue
				}
				for far := range o.below[middle] {
					grown = grown || !o.below[name][far]
					o.below[name][far] = true
				}
			}
		}
	}
}

// nameOf returns the name in the order that applies to the package in dir: dir itself or its
// closest listed ancestor. It returns "" if there is none.
func (o *order) nameOf(dir string) string {
	best := ""
	for _, name := range o.names {
		if (dir == name || strings.HasPrefix(dir, name+"/")) && len(name) > len(best) {
			best = name
		}
	}
	return best
}

// allows reports whether package from may import package to. Packages covered by the same name may
// import each other.
func (o *order) allows(from, to string) bool {
	a, b := o.nameOf(from), o.nameOf(to)
	return a != "" && b != "" && (a == b || o.below[a][b])
}

func checkImportOrder(t *tree) {
	repo, tests := parseOrder(importOrder), parseOrder(testOrder)
	for _, p := range t.packages {
		if p.dir != "." && repo.nameOf(p.dir) == "" {
			t.report(p.files[0].name, 1, "import-order",
				fmt.Sprintf("package %s has no place in the import order", p.dir),
				"give it one in importOrder in dev/tidy/order.go")
			continue
		}
		for _, f := range p.files {
			t.eachImport(f, func(spec *ast.ImportSpec, path string) {
				to, inside := strings.CutPrefix(path, t.module+"/")
				forAnyTest := repo.nameOf(to) == suiteDir || to == "dev/testkit/enumerate" ||
					to == "dev/testkit/swarm"
				if !inside || to == p.dir || repo.allows(p.dir, to) ||
					f.test && (tests.allows(p.dir, to) || forAnyTest) {
					return
				}
				t.reportAt(f, spec.Pos(), "import-order",
					fmt.Sprintf("%s may not import %s", p.dir, to),
					"move the shared code to a lower package, or have the caller pass it in")
			})
		}
	}
}

func (t *tree) eachImport(f *file, visit func(spec *ast.ImportSpec, path string)) {
	for _, spec := range f.syntax.Imports {
		if path, err := strconv.Unquote(spec.Path.Value); err == nil {
			visit(spec, path)
		}
	}
}

// permission is one statement of moduleOrder.
type permission struct {
	modules, places []string
}

func parseModuleOrder(text string) []permission {
	var all []permission
	for _, statement := range strings.Split(text, ";") {
		left, right, ok := strings.Cut(statement, "<")
		if ok {
			all = append(all, permission{fields(left), fields(right)})
		}
	}
	return all
}

func fields(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return strings.ContainsRune(", \t\n", r) })
}

func checkModuleImports(t *tree) {
	repo, permissions := parseOrder(importOrder), parseModuleOrder(moduleOrder)
	t.eachFile(func(p *pkg, f *file) {
		t.eachImport(f, func(spec *ast.ImportSpec, path string) {
			first, _, _ := strings.Cut(path, "/")
			if !strings.Contains(first, ".") {
				return // the standard library, or this module
			}
			places := placesOf(permissions, path)
			switch {
			case places == nil:
				t.reportAt(f, spec.Pos(), "module-import", path+" is not a module we depend on",
					"the standard library, or a row in docs/internals/design.md and a line in moduleOrder")
			case !slices.ContainsFunc(places, func(place string) bool {
				return placeMatches(repo, place, p.dir, f.test)
			}):
				t.reportAt(f, spec.Pos(), "module-import", path+" is not used in "+p.dir,
					"it may be imported by "+strings.Join(places, ", "))
			}
		})
	})
}

func placesOf(permissions []permission, path string) []string {
	for _, p := range permissions {
		for _, module := range p.modules {
			if path == module || strings.HasPrefix(path, module+"/") {
				return p.places
			}
		}
	}
	return nil
}

func placeMatches(repo *order, place, dir string, test bool) bool {
	if place == "tests" {
		return test
	}
	if base, above := strings.CutPrefix(place, "^"); above {
		return repo.allows(dir, base)
	}
	return dir == place || strings.HasPrefix(dir, place+"/")
}
