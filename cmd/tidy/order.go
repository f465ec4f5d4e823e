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
// This is the architecture. Do not change it to make a build pass: a change here needs a row in
// docs/design.md.
const importOrder = `
	core/assert, core/kafka
		< core/order, core/batch, core/pattern, core/task, core/acl
		< core/env, core/compact
		< core/wire, core/journal
		< core/log, core/coordinator, core/sharepartition
		< replica, core/metadata/record, core/metadata/config;

	core/metadata/record, core/metadata/config
		< core/metadata/image, core/quota, core/telemetry, core/sasl, controller/raft
		< controller;

	replica, controller < broker;
	internal/base/opaque < core/coordinator;
	internal/base/textsum < core/journal;
	core/batch, core/env, internal/base/textsum < internal/remote < controller, internal/app/admin;
	internal/base/logholes < core/log;

	# Real I/O implements core/env. Neither package imports the other or the broker.
	core/env, core/wire < netio;
	internal/base/admission < netio, sim;
	core/env < internal/simobjects < sim;
	core/env < internal/diskguard < netio, diskio, sim;
	internal/base/dirstate < controller, internal/app/admin;
	core/metadata/config < netio/certs, diskio/providers;

	# The simulator, and the checkers of simulated and real runs.
	core/kafka, core/order < jepsen/check;
	core/wire < jepsen/oracle;
	broker, jepsen/check, jepsen/oracle < sim;
	jepsen/check < jepsen/live;
	sim < internal/app/explore, internal/app/simwhy < cmd;
	internal/app/admin/restore < sim;
	internal/base/branchcount < cmd;
	internal/base/readable, internal/base/units < sim;
	internal/base/textplot < internal/app/simwhy;

	sim, netio, diskio, netio/certs, diskio/providers, jepsen/live < cmd;

	# A real node, which links neither the simulator nor the command line.
	internal/logging, netio/certs < internal/app/nodeopts;
	broker, diskio, internal/app/nodeopts, internal/base/units < internal/app/logdir;
	core/telemetry < internal/clientmetrics;
	internal/base/memlimit, internal/base/version < node;
	netio, diskio/providers, internal/app/admin, internal/clientmetrics, internal/app/logdir
		< node < cmd;

	# Libraries that are Kafka clients. Only their test packages link the broker.
	core/batch, core/order < internal/gateway < sim, streams;
	internal/gateway < internal/manifest < streams, internal/app/admin/streamsapp;
	internal/app/admin < internal/app/admin/streamsapp, internal/app/admin/restore < cmd;
	internal/base/editdistance, internal/base/units < streams < jepsen/live;
	sim, streams < streams/streamstest < examples, cmd;
	diskio/providers, netio/certs, internal/gateway, internal/base/units
		< connect < examples, jepsen/live;
	core/metadata/config, core/sasl, internal/base/wait < internal/kerberos
		< node, internal/clientconfig;
	core/metadata/config < internal/clientconfig < connect;
	internal/base/wait, netio/certs < internal/app/oauth;
	internal/clientconfig, internal/app/oauth < internal/app/nodelogin < node;
	core/metadata/config < internal/connectapi < connect;
	core/batch, netio/certs, internal/app/admin, internal/clientconfig, internal/connectapi,
		internal/base/loopback, internal/base/rawconn, internal/base/truncation
		< internal/app/console < cmd;
	internal/base/rawconn, internal/clientconfig < internal/app/saslcheck;
	internal/app/httpguard, internal/app/saslcheck < internal/app/console, internal/app/registry;
	internal/testserver, netio/certs < deploy;

	# Schemas. The registry is a Kafka client too.
	internal/schema < connect, streams/schemas, internal/app/console;
	core/order, internal/gateway, internal/schema
		< internal/registry < internal/app/registry < cmd;
	internal/app/admin, internal/clientconfig, netio/certs < internal/app/registry;
	internal/registry, sim < internal/app/registry/simulation;
	internal/registry, streams < streams/schemas < examples, cmd;
	internal/schema < jepsen/live;

	connect, sim < connect/internal/simulation;
	internal/base/loopback, internal/base/process, internal/base/procfs, internal/base/wait
		< internal/testserver < jepsen/live;
	internal/base/wait < internal/gateway, internal/app/admin, internal/app/logdir;

	core/env < internal/logging < sim, internal/app/console;
	core/metadata/config, internal/base/units < internal/app/admin < cmd;
	diskio/providers, internal/app/admin, internal/app/logdir, internal/app/nodelogin
		< internal/app/admin/migration < cmd;
	internal/base/editdistance < core/metadata/config;
	core/quota, core/sasl < internal/app/admin;
	internal/base/loopback < jepsen/live;
	internal/base/truncation < connect, jepsen/live;
	core/env, internal/base/suite < core/env/envtest;
	core/env < internal/objectstore/objecttest;
	internal/awsauth < connect;
	core/env, core/metadata/config, internal/awsauth < internal/objectstore < node;
	core/assert, internal/base/script < core/assert/golden;
`

// testOrder lists the additional imports that tests may use.
const testOrder = `
	core/assert/golden < core/journal, core/log, internal/remote, jepsen, cmd;
	internal/base/script < core/compact, core/coordinator, core/sharepartition,
		core/metadata/record, replica, controller, controller/raft, broker,
		internal/app/admin/migration, cmd;
	internal/objectstore < internal/app/admin/restore;
	internal/simobjects < broker, internal/remote, internal/app/admin, node, cmd;
	core/env/envtest < sim, netio, diskio, cmd;
	internal/objectstore/objecttest < sim, internal/objectstore;
	internal/testserver < internal/objectstore, internal/kerberos;
	diskio, netio/certs, internal/base/procfs < netio;
	internal/base/loopback, internal/testserver < node;
	core/assert/golden, netio/certs, node < internal/gateway, streams/streamstest < streams;
	internal/base/process, jepsen/live < streams;
	node < internal/app/registry, internal/registry;
	node, streams/streamstest < streams/schemas;
	internal/registry < internal/app/console;
	internal/app/registry < connect, internal/app/console, internal/schema, streams/schemas;
	node < internal/base/truncation, internal/app/console, internal/app/admin/restore;
	core/assert/golden, internal/base/process, internal/testserver, node < connect, examples;
`

// moduleOrder lists the packages that may import each third-party module, as "modules < packages".
// "^p" stands for package p and every package that importOrder allows to import p. "tests" matches
// every test file. The relation is not transitive.
const moduleOrder = `
	github.com/twmb/franz-go/pkg/kmsg < ^core/wire, jepsen, internal/gateway,
		streams/internal/assign, connect, internal/app/console, internal/base/rawconn,
		internal/base/dirstate, internal/remote, internal/app/saslcheck, internal/app/registry, tests;
	github.com/twmb/franz-go/pkg/kgo, github.com/twmb/franz-go/pkg/kadm,
		github.com/twmb/franz-go/pkg/kversion
		< jepsen/live, internal/app/admin, internal/gateway, streams, connect, node, cmd,
		internal/app/console, internal/base/truncation, examples/connector, tests;
	github.com/twmb/franz-go/pkg/kerr
		< jepsen/live, internal/app/admin, internal/gateway, sim/gateway, connect, node, cmd,
		internal/app/console, internal/app/saslcheck, internal/app/registry, internal/base/rawconn,
		internal/kerberos/initiator, tests;
	github.com/jcmturner/gokrb5/v8, github.com/jcmturner/gofork
		< internal/kerberos, cmd/conformance, tests;
	github.com/twmb/franz-go/pkg/sasl
		< internal/kerberos, core/sasl, internal/clientconfig, internal/app/console,
		internal/app/nodeopts, internal/gateway/franz, internal/app/saslcheck, internal/app/registry,
		internal/base/rawconn, internal/app/oauth, internal/app/nodelogin, connect, node, cmd, tests;
	github.com/go-jose/go-jose/v4 < core/sasl, internal/app/oauth, tests;
	github.com/anishathalye/porcupine < jepsen/check;
	pgregory.net/rapid, github.com/google/go-cmp/cmp
		< sim, core/env/envtest, internal/base/script, internal/base/suite, tests;
	github.com/klauspost/compress, github.com/pierrec/lz4/v4 < core/batch, connect/s3, connect/file;
	github.com/gofrs/flock < streams;
	github.com/tidwall/btree < streams, internal/registry/state;
	github.com/cockroachdb/pebble/v2 < streams/pebblestore;
	github.com/jackc/pgx/v5, github.com/jackc/pglogrepl
		< connect/postgres, internal/testserver, jepsen/live, cmd, tests;
	github.com/minio/minio-go/v7
		< connect/s3, internal/awsauth, internal/objectstore, internal/testserver;
	github.com/parquet-go/parquet-go < connect/s3, internal/testserver;
	github.com/johannesboyne/gofakes3, go.yaml.in/yaml/v3 < tests;
	golang.org/x/crypto/x509roots/fallback < cmd;
	github.com/bmatcuk/doublestar/v4, github.com/ulikunitz/xz < connect/file;
	golang.org/x/net/http/httpproxy < connect/internal/httptransport;
	github.com/twmb/avro < streams/schemas, tests;
	google.golang.org/protobuf < internal/schema, connect/internal/convert, streams/schemas, tests;
	github.com/bufbuild/protocompile, github.com/jhump/protoreflect/v2 < internal/schema/protobuf;
	github.com/santhosh-tekuri/jsonschema/v6, github.com/dlclark/regexp2 < internal/schema/jsonschema;
	github.com/twmb/franz-go/pkg/sr < internal/schema/client, cmd/conformance, tests;
	github.com/rogpeppe/go-internal/diff < internal/schema/diff;
	github.com/dchest/siphash < core/compact;
	github.com/zeebo/xxh3 < core/coordinator, internal/objectstore, streams/internal/foreignkey;
	software.sslmate.com/src/go-pkcs12, github.com/pavlo-v-chernykh/keystore-go/v4,
		github.com/youmark/pkcs8 < netio/certs, internal/app/oauth;
	golang.org/x/sys < netio, diskio, internal/app/console/simulator, internal/base/rawconn,
		internal/base/procfs, cmd;
	github.com/tidwall/gjson < internal/app/console/records/filter, internal/registry/state;
	golang.org/x/term, github.com/spf13/cobra, github.com/spf13/pflag < cmd;
	github.com/VictoriaMetrics/metrics < node/internal/metrics, cmd;
	github.com/VictoriaMetrics/easyproto < internal/clientmetrics;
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
				if !inside || to == p.dir || repo.allows(p.dir, to) ||
					f.test && (tests.allows(p.dir, to) || repo.nameOf(to) == suiteDir) {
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
					"the standard library, or a row in docs/design.md and a line in moduleOrder")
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
