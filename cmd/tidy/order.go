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
	core/assert, core/kafka, internal/base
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
	internal/storage/textsum < core/journal;
	internal/storage/logholes < core/log;
	core/coordinator < internal/storage/shadowlog < broker;
	core/kafka < internal/protocol/variant < core/env;
	core/env < internal/protocol/walltime
		< core/log, core/coordinator, internal/tiered/remote;
	internal/protocol/wiretag < internal/storage/dirstate, internal/tiered/remote
		< controller, internal/admin;
	core/env, internal/storage/textsum < internal/tiered/remote;
	core/kafka, internal/protocol/wiretag < internal/protocol/ancestry, internal/protocol/statetopic
		< core/metadata/config, internal/tiered/remote, internal/client/gateway;
	internal/protocol/wiretag < internal/protocol/unread < broker, internal/admin;
	core/order < internal/placement;
	internal/placement, internal/protocol/wiretag < internal/protocol/healing
		< internal/protocol/healing/ledger, internal/admin, jepsen/live;
	core/kafka, internal/protocol/wiretag < internal/protocol/healing/healingconfig
		< core/metadata/config, internal/client/gateway, jepsen/live;
	core/metadata/image < internal/protocol/healing/ledger < controller;

	# Real I/O implements core/env. Neither netio nor diskio imports the other or the broker.
	core/wire < netio;
	internal/protocol/admission < netio, sim;
	core/env < internal/storage/diskguard < netio, diskio, sim;
	internal/storage/volume < diskio;
	core/metadata/config < netio/certs, diskio/providers;
	core/metadata/config, internal/client/s3client < internal/tiered/objectstore;
	core/env < internal/telemetry/logging;

	# What Kafka clients share. These packages may use the system clock.
	internal/base/wait < internal/client/gateway, internal/security/kerberos, internal/admin;
	core/batch < internal/client/rawfetch < internal/client/gateway, internal/admin;
	core/batch, core/order < internal/client/gateway < internal/client/manifest;
	core/sasl < internal/security/kerberos < internal/client/clientconfig;
	core/metadata/config < internal/client/connectapi < internal/admin;
	internal/client/rawconn, internal/client/clientconfig, internal/security/httpguard
		< internal/security/saslcheck;
	core/quota, core/sasl < internal/admin;
	core/metadata/config, internal/storage/dirstate, internal/tiered/remote
		< internal/tiered
		< internal/tiered/restore;

	# Schemas. The registry is a Kafka client too.
	internal/protocol/originheader < internal/schema, streams;
	internal/client/gateway, internal/schema < internal/schema/registry;
	internal/schema/registry, internal/security/saslcheck
		< internal/schema/registry/api
		< internal/schema/registry/registrytest;

	# The simulator, and the checkers of simulated and real runs.
	core/order < jepsen/check < internal/lab/history < sim, jepsen/live;
	core/wire, internal/storage/dirstate < jepsen/oracle;
	core/env < internal/tiered/simobjects;
	broker, jepsen/check, jepsen/oracle, internal/client/gateway, internal/telemetry/logging,
		internal/tiered/restore, internal/tiered/simobjects < sim;
	core/log, core/metadata/config < internal/testing/logaudit < sim;
	sim < internal/simkit < sim/campaign, sim/oracle, sim/testbed, internal/lab < cmd;
	internal/lab < sim/simtest/internal/control < sim/simtest < examples;
	internal/lab, internal/schema/registry/api < internal/lab/labregistry < cmd;
	internal/lab/labregistry, sim/simtest < sim/simtest/registrytest < examples;
	internal/lab/pagekit < sim;
	internal/lab, internal/security/httpguard < internal/lab/playground < cmd;

	# A real node, which links neither the simulator nor the command line.
	internal/telemetry/logging, netio/certs < internal/nodeopts;
	internal/storage/dirstate < internal/storage/logdir;
	core/metadata/record, diskio, internal/base/wait, internal/nodeopts < internal/storage/logdir;
	internal/client/clientconfig, netio/certs < internal/security/nodelogin;
	core/telemetry < internal/telemetry/clientmetrics;
	broker, netio, diskio/providers, internal/base/memlimit, internal/base/version,
		internal/client/rawconn,
		internal/security/nodelogin, internal/storage/logdir, internal/telemetry/clientmetrics,
		internal/tiered/objectstore, internal/security/httpguard < node;

	# Streams and connectors are Kafka clients. Only their test packages link the broker.
	internal/client/manifest < streams;
	internal/schema/registry, streams < streams/schemas;
	sim/testbed, streams < streams/streamstest;
	diskio/providers, netio/certs, internal/client/clientconfig, internal/client/connectapi,
		internal/client/gateway, internal/client/truncation, internal/schema,
		internal/client/s3client, internal/security/saslcheck < connect;
	connect, sim/testbed < connect/internal/simulation;
	connect, streams/schemas, streams/streamstest < examples;

	# Test support.
	internal/base/wait < internal/testing/suite
		< internal/testing/enumerate, internal/testing/swarm;
	core/env < internal/testing/enumerate;
	internal/testing/branchcount, internal/testing/exempt, internal/testing/requestfuzz < sim;
	core/env, internal/testing/suite < core/env/envtest;
	core/env < internal/tiered/objectstore/objecttest;
	internal/base < internal/testing/script;
	core/assert, internal/testing/script < core/assert/golden;
	internal/testing/loopback, internal/testing/process, internal/base/wait
		< internal/testing/testserver;
	connect, streams, jepsen/check, internal/testing/testserver < jepsen/live;
	internal/testing/testserver, netio/certs < deploy;

	# Programs. The web console is a Kafka client.
	netio/certs, internal/admin, internal/client/connectapi, internal/client/truncation,
		internal/schema, internal/security/httpguard, internal/security/saslcheck,
		internal/telemetry/logging, internal/testing/loopback < cmd/odradek/internal/console;
	node, jepsen/live, streams/schemas, streams/streamstest, cmd/odradek/internal/console,
		internal/schema/registry/api < cmd;
`

// testOrder lists the additional imports that tests may use.
const testOrder = `
	internal/testing/script < internal/lab/course;
	core/assert/golden < core/journal, core/log, internal/lab, internal/tiered/remote, jepsen, cmd;
	core/assert/golden < node/internal/metrics;
	internal/testing/script < core/compact, core/coordinator, core/sharepartition,
		core/metadata/record, replica, controller, controller/raft, broker, cmd;
	internal/base/wait, internal/tiered/objectstore < internal/tiered/restore;
	internal/tiered/simobjects < broker, internal/tiered, internal/tiered/remote, node, cmd;
	internal/testing/requestfuzz < core/wire, broker;
	core/journal < internal/storage/diskguard;
	internal/storage/shadowlog < core/coordinator;
	internal/simkit, sim/campaign, sim/oracle, sim/testbed < sim;
	internal/testing/logaudit < broker;
	internal/lab < jepsen/live;
	core/env/envtest < sim, netio, diskio, cmd;
	internal/tiered/objectstore/objecttest < sim, internal/tiered/objectstore;
	internal/testing/testserver < internal/tiered/objectstore, internal/security/kerberos;
	diskio, netio/certs, internal/testing/process < netio;
	internal/testing/loopback, internal/testing/testserver < node;
	core/assert/golden, netio/certs, node < internal/client/gateway, streams/streamstest < streams;
	internal/testing/process, jepsen/live < streams;
	node, streams/streamstest < streams/schemas;
	node < internal/schema/registry < connect, internal/schema, streams/schemas, cmd;
	internal/admin < node;
	node < internal/client/truncation, internal/tiered/restore;
	core/assert/golden, internal/testing/process, node < connect, examples;
	connect, internal/tiered, internal/tiered/remote, internal/tiered/restore,
		internal/tiered/objectstore < connect/internal/integration;
`

// moduleOrder lists the packages that may import each third-party module, as "modules < packages".
// "^p" stands for package p and every package that importOrder allows to import p. "tests" matches
// every test file. The relation is not transitive.
const moduleOrder = `
	github.com/twmb/franz-go/pkg/kmsg
		< ^core/wire, jepsen, internal/client/gateway, streams/internal/assign, connect,
		internal/client/rawconn, internal/storage/dirstate, internal/tiered/remote, internal/protocol,
		internal/security/saslcheck, internal/schema/registry/api, internal/client/rawfetch, tests;
	github.com/twmb/franz-go/pkg/kgo, github.com/twmb/franz-go/pkg/kadm,
		github.com/twmb/franz-go/pkg/kversion
		< jepsen/live, internal/admin, internal/client/gateway, streams, connect, node/nodetest, cmd,
		internal/client/rawfetch, internal/client/truncation, examples/connector, examples/billing,
		tests;
	github.com/twmb/franz-go/pkg/kerr
		< jepsen/live, internal/admin, internal/tiered/restore, internal/client/gateway, sim/gateway,
		connect, node, cmd, internal/security/saslcheck, internal/schema/registry/api,
		internal/client/rawconn, internal/client/rawfetch, internal/security/kerberos,
		internal/lab, tests;
	github.com/jcmturner/gokrb5/v8, github.com/jcmturner/gofork
		< internal/security/kerberos, cmd/conformance, tests;
	github.com/twmb/franz-go/pkg/sasl
		< internal/security/kerberos, core/sasl, internal/client/clientconfig,
		internal/client/gateway/franz, internal/security/saslcheck, internal/schema/registry/api,
		internal/client/rawconn, internal/security/nodelogin, connect, node,
		cmd, tests;
	github.com/go-jose/go-jose/v4 < core/sasl, internal/security/nodelogin, tests;
	github.com/anishathalye/porcupine < jepsen/check, internal/lab/history/checker;
	pgregory.net/rapid, github.com/google/go-cmp/cmp
		< sim, core/env/envtest, internal/testing/script, internal/testing/suite,
		internal/testing/enumerate, internal/testing/swarm, tests;
	github.com/klauspost/compress, github.com/pierrec/lz4/v4
		< core/batch, connect/s3, connect/file, internal/client/manifest,
		cmd/odradek/internal/bench;
	github.com/golang/snappy < core/batch;
	github.com/yuin/goldmark < internal/lab/playground;
	gonum.org/v1/gonum/mathext < internal/lab/sweep;
	github.com/gofrs/flock < streams;
	github.com/tidwall/btree < streams, internal/schema/registry/state;
	github.com/cockroachdb/pebble/v2 < streams/pebblestore;
	github.com/jackc/pgx/v5, github.com/jackc/pglogrepl
		< connect/postgres, internal/testing/testserver, jepsen/live, cmd, tests;
	github.com/minio/minio-go/v7
		< connect/s3, internal/client/s3client, internal/tiered/objectstore,
		internal/testing/testserver;
	github.com/parquet-go/parquet-go < connect/s3, connect/internal/integration,
		internal/testing/testserver;
	github.com/johannesboyne/gofakes3, go.yaml.in/yaml/v3 < tests;
	golang.org/x/crypto/x509roots/fallback < cmd;
	github.com/bmatcuk/doublestar/v4, github.com/ulikunitz/xz < connect/file;
	golang.org/x/net/http/httpproxy < connect/internal/httptransport;
	github.com/twmb/avro < streams/schemas, tests;
	google.golang.org/protobuf < internal/schema, connect/internal/convert, streams/schemas, tests;
	github.com/bufbuild/protocompile, github.com/jhump/protoreflect/v2 < internal/schema/protobuf;
	github.com/santhosh-tekuri/jsonschema/v6, github.com/dlclark/regexp2/v2
		< internal/schema/jsonschema;
	github.com/twmb/franz-go/pkg/sr < internal/schema/client, cmd/conformance, tests;
	github.com/rogpeppe/go-internal/diff < internal/schema/formats;
	github.com/dchest/siphash < core/compact;
	github.com/zeebo/xxh3
		< core/coordinator, internal/tiered/objectstore, streams/internal/table;
	software.sslmate.com/src/go-pkcs12, github.com/pavlo-v-chernykh/keystore-go/v4,
		github.com/youmark/pkcs8
		< netio/certs, internal/security/nodelogin;
	golang.org/x/sys
		< netio, diskio, internal/base/sendqueue, internal/client/rawconn, internal/testing/process,
		internal/storage/volume, connect/file/internal/tail, cmd;
	github.com/tidwall/gjson
		< cmd/odradek/internal/console/records, cmd/odradek/internal/records,
		internal/schema/registry/state, internal/lab;
	golang.org/x/term, github.com/spf13/cobra, github.com/spf13/pflag < cmd;
	github.com/VictoriaMetrics/metrics < node/internal/metrics, cmd;
	github.com/VictoriaMetrics/easyproto < internal/telemetry/clientmetrics;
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
				"give it one in importOrder in cmd/tidy/order.go")
			continue
		}
		for _, f := range p.files {
			t.eachImport(f, func(spec *ast.ImportSpec, path string) {
				to, inside := strings.CutPrefix(path, t.module+"/")
				forAnyTest := repo.nameOf(to) == suiteDir || to == "internal/testing/enumerate" ||
					to == "internal/testing/swarm"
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
