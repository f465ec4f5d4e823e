package main

import (
	"go/ast"
	"slices"
	"strings"
)

// dependencies maps each third-party module, or package of one, to the folders that may import it.
// "tests" stands for every test file. docs/internals/design.md has the reason for each.
var dependencies = map[string]string{
	"github.com/twmb/franz-go/pkg/kmsg": "core controller replica broker netio node " + clients,
	"github.com/twmb/franz-go/pkg/sasl": "core/sasl netio/kerberos node " + clients,
	"github.com/twmb/franz-go/pkg/kerr": "netio/kerberos node " + clients,
	"github.com/twmb/franz-go/pkg/kgo":  "node/nodetest " + clients,
	"github.com/twmb/franz-go/pkg/kadm": "node/nodetest " + clients,

	"github.com/twmb/franz-go/pkg/kversion": clients,
	"github.com/twmb/franz-go/pkg/sr":       "schema/client dev tests",

	// Tests.
	"github.com/anishathalye/porcupine": "jepsen/check jepsen/history/checker",
	"github.com/google/go-cmp":          "core/env/envtest sim dev/testkit tests",
	"pgregory.net/rapid":                "core/env/envtest sim dev/testkit tests",
	"github.com/johannesboyne/gofakes3": "tests",
	"go.yaml.in/yaml/v3":                "tests",

	// The system, programs and metrics.
	"golang.org/x/sys": "netio diskio client/rawconn connect/file jepsen/process cmd dev",

	"golang.org/x/text/encoding":           "core/metadata/config connect/file cmd",
	"golang.org/x/term":                    "cmd dev",
	"github.com/spf13/cobra":               "cmd dev",
	"github.com/spf13/pflag":               "jepsen/measure cmd dev",
	"github.com/VictoriaMetrics/metrics":   "node/internal cmd",
	"github.com/VictoriaMetrics/easyproto": "node/internal",
	"github.com/yuin/goldmark":             "lab/playground",
	"gonum.org/v1/gonum/mathext":           "lab/sweep",

	// Security.
	"github.com/jcmturner/gokrb5/v8":             "netio/kerberos dev tests",
	"github.com/jcmturner/gofork":                "netio/kerberos dev tests",
	"github.com/go-jose/go-jose/v4":              "core/sasl node/nodelogin tests",
	"software.sslmate.com/src/go-pkcs12":         "netio/certs node/nodelogin",
	"github.com/pavlo-v-chernykh/keystore-go/v4": "netio/certs node/nodelogin",
	"github.com/youmark/pkcs8":                   "netio/certs node/nodelogin",
	"golang.org/x/crypto/x509roots/fallback":     "cmd dev/dist",

	// Compression and hashes.
	"github.com/klauspost/compress": "core/batch client/manifest connect cmd/odradek/internal/bench",
	"github.com/pierrec/lz4/v4":     "core/batch client/manifest connect cmd/odradek/internal/bench",
	"github.com/golang/snappy":      "core/batch",
	"github.com/ulikunitz/xz":       "connect/file",
	"github.com/dchest/siphash":     "core/compact",
	"github.com/zeebo/xxh3":         "core/coordinator netio/objectstore streams/internal/table",

	// Schemas and formats.
	"github.com/twmb/avro":                     "streams/schemas tests",
	"google.golang.org/protobuf":               "schema connect streams/schemas tests",
	"github.com/bufbuild/protocompile":         "schema/protobuf",
	"github.com/jhump/protoreflect/v2":         "schema/protobuf",
	"github.com/santhosh-tekuri/jsonschema/v6": "schema/jsonschema",
	"github.com/dlclark/regexp2/v2":            "schema/jsonschema",
	"github.com/rogpeppe/go-internal/diff":     "schema/formats",
	"github.com/tidwall/gjson":                 "schema/registry jepsen sim/apprun lab cmd",
	"github.com/parquet-go/parquet-go":         "connect jepsen/testserver",

	// Stores, and the systems of connectors.
	"github.com/cockroachdb/pebble/v2": "streams/pebblestore",
	"github.com/gofrs/flock":           "streams",
	"github.com/tidwall/btree":         "streams schema/registry/state",
	"github.com/jackc/pgx/v5":          "connect/postgres jepsen cmd dev tests",
	"github.com/jackc/pglogrepl":       "connect/postgres jepsen cmd dev tests",
	"github.com/minio/minio-go/v7":     "netio/objectstore connect/s3 jepsen/testserver",
	"github.com/bmatcuk/doublestar/v4": "connect/file",
	"golang.org/x/net/http/httpproxy":  "connect/internal/httptransport",
}

// clients are the folders that have Kafka clients.
const clients = "client schema streams connect jepsen sim lab cmd dev examples tests"

func checkModuleImports(t *tree) {
	t.eachFile(func(p *pkg, f *file) {
		t.eachImport(f, func(spec *ast.ImportSpec, path string) {
			first, _, _ := strings.Cut(path, "/")
			if !strings.Contains(first, ".") {
				return // the standard library, or this module
			}
			users := usersOf(path)
			forTests := f.test && slices.Contains(users, "tests")
			if users == nil {
				t.reportAt(f, spec.Pos(), "module-import", path+" is not a module we depend on",
					"the standard library, or a row in docs/internals/design.md and in dev/tidy/modules.go")
			} else if !forTests && !under(p.dir, users...) {
				t.reportAt(f, spec.Pos(), "module-import", path+" is not used in "+p.dir,
					"it may be imported by "+strings.Join(users, ", "))
			}
		})
	})
}

// usersOf returns the folders that may import a third-party package.
func usersOf(path string) []string {
	for module, users := range dependencies {
		if under(path, module) {
			return strings.Fields(users)
		}
	}
	return nil
}
