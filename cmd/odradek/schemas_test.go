package main

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"odradek/cmd/odradek/internal/clitest"
	"odradek/dev/testkit/script"
	"odradek/dev/testkit/suite"
	"odradek/schema"
	schemaclient "odradek/schema/client"
	"odradek/schema/registry/registrytest"
)

// TestSchemaScripts is like TestAgainstBroker, with a registry. API stands for the flag that
// selects it, and DIR for the directory of the schema files.
func TestSchemaScripts(t *testing.T) {
	t.Parallel()
	const dir = "testdata/schemas"
	script.Run(t, dir+"/*.txt", shellFormat, func(t *testing.T, commands script.Commands) {
		b, url := startTestBroker(t), registrytest.Start(t)
		expand := strings.NewReplacer("API", "--registry-url "+url, "DIR", dir)
		shorten := strings.NewReplacer("--registry-url "+url, "API", url, "URL", dir, "DIR")
		for c := range commands {
			c.Printf("%s", b.normalize(shorten.Replace(b.runLine(t, expand.Replace(c.Text)))))
		}
	})
}

var schemaChanges = []guardedChange{
	{"schemas config a --set NONE API", "from BACKWARD to NONE", "schemas config a API"},
	{"schemas config a --unset API", "config of subject a (NONE)", "schemas config a API"},
	{"schemas mode a --set READONLY API", "from READWRITE to READONLY", "schemas mode a API"},
	{"schemas mode a --unset API", "mode of subject a (READONLY)", "schemas mode a API"},
	{"schemas delete a API", "soft-delete subject a (1 version)", "schemas list API"},
	{"schemas delete a 1 --permanent API", "no longer be decoded", "schemas list --deleted API"},
	{"schemas import EXPORT API", "add 1 version of 1 subject", "schemas list API"},
	{"schemas import EXPORT --context x API", "add 1 version of 1 subject", "schemas list API"},
}

func TestGuardedChangesOnARegistry(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b, api := &testBroker{dir: t.TempDir()}, "--registry-url "+registrytest.Start(t)
	b.mustRunAll(t, "schemas register a testdata/schemas/order.avsc "+api)
	export, _, _ := runCommand(false, "", splitWords("schemas export "+api)...)
	b.checkChanges(t, schemaChanges, "API", api, "EXPORT", appendText(t, b.dir, "export", export))
}

// Records of several versions, formats and wire formats are copied byte for byte.
func TestDecodedRecordsCanBeImported(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b, api := startTestBroker(t), " --registry-url "+registrytest.Start(t)
	do := func(stdin, line string) string {
		t.Helper()
		stdout, stderr, status := runCommandAt(b.address, false, stdin, splitWords(line)...)
		if status != 0 {
			t.Fatalf("%s: %s", line, stderr)
		}
		return stdout
	}
	do(`["null", "string"]`, "schemas register a-key"+api)
	do(`"k":{"id": 9007199254740993}`+"\nnull:null", "produce a -k : --key-schema 1 "+
		"--value-schema testdata/schemas/order.avsc"+api)
	do(`{"id": 2, "note": "x"}`, "produce a --value-schema testdata/schemas/order-2.avsc"+api)
	do(`{"cents": "5"}`, "produce a --value-schema testdata/schemas/money.proto --value-subject m "+
		"--value-message Money"+api)
	do("text\n\xff\n\n", "produce a --raw")
	var order struct{ GUID string }
	_ = json.Unmarshal([]byte(do("", "schemas get a-value 1 --json"+api)), &order) // checked below
	header, _ := hex.DecodeString("01" + strings.ReplaceAll(order.GUID, "-", ""))
	do(fmt.Sprintf(`{"key":"\u0000\u0000\u0000\u0000\u0001\u0000","value":"\u000e",`+
		`"headers":[{"name":"__value_schema_id","valueBase64":%q}]}`,
		base64.StdEncoding.EncodeToString(header)), "produce a --json")

	decoded := do("", "consume a --decode --json"+api)
	clitest.ExpectText(t, decoded, `"key":"k","value":{"id":9007199254740993}`, `"value":"text"`,
		`"key":null,"value":{"id":7},"keySchema":{"id":1,"type":"AVRO"}`, `"message":"shop.Money"`)
	do(decoded, "produce b --json --key-schema same --value-schema same"+api)
	const raw = ` --format '%K %k %S %s %h\n'`
	if a, b := do("", "consume a"+raw), do("", "consume b"+raw); a != b {
		t.Errorf("the copy of\n%q is\n%q", a, b)
	}
	// The header would take precedence over the new prefix.
	do(do("", "consume a --offset -1 --decode=value --json"+api),
		"produce c --json --value-schema latest --value-subject a-value"+api)
	if got := do("", `consume c --decode=value --format %h%s`+api); got != `{"id":7,"note":""}` {
		t.Errorf("the converted record is %q", got)
	}
}

// Consumers prefer the header, so they would read an edited record with its former schema.
func TestImportedSchemaMustMatchItsHeader(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b, api := startTestBroker(t), " --registry-url "+registrytest.Start(t)
	b.mustRun(t, `syntax = "proto3"; message K { int32 id = 1; } message L { int32 qty = 1; }`,
		splitWords("schemas register a-value"+api)...)
	b.mustRun(t, `syntax = "proto3"; message L { int64 qty = 1; }`,
		splitWords("schemas register b-value"+api)...)
	for named, want := range map[string]string{
		`"id":1,"message":"L"`: "",
		`"id":1`:               "",
		`"id":1,"message":"K"`: "differs from the header",
		`"id":2,"message":"L"`: "differs from the header",
		`"id":9,"message":"L"`: "look up the value schema",
	} {
		record := `{"value":{"qty":5},"valueSchema":{` + named + `},` +
			`"headers":[{"name":"__value_schema_id","valueBase64":"AAAAAAECAg=="}]}` // schema 1, L
		_, stderr, status := runCommandAt(b.address, false, record,
			splitWords("produce a --json --value-schema same"+api)...)
		if status != min(len(want), 1) || !strings.Contains(stderr, want) {
			t.Errorf("%s: status %d: %s", named, status, stderr)
		}
	}
	clitest.ExpectText(t, b.runLine(t, "odradek consume a --decode"+api), `{"qty":5}`+"\n"+`{"qty":5}`)
}

func TestWrongMessageNameRegistersNothing(t *testing.T) {
	t.Parallel()
	b, api := startTestBroker(t), " --registry-url "+registrytest.Start(t)
	clitest.ExpectText(t, b.runLine(t, "odradek produce a --value-message Monee "+
		"--value-schema testdata/schemas/money.proto"+api), "Monee", "exit status 1")
	if subjects, _, status := runCommand(false, "", splitWords("schemas list"+api)...); status != 0 ||
		subjects != "" {
		t.Errorf("schemas list printed %q, with status %d", subjects, status)
	}
}

func TestProduceDoesNotSkipARule(t *testing.T) {
	t.Parallel()
	b, url := startTestBroker(t), registrytest.Start(t)
	registry := suite.Must(schemaclient.New(schemaclient.Config{URLs: url}))
	suite.Must(registry.Register(t.Context(), "a-value", schema.Definition{Text: `"int"`,
		RuleSet: []byte(`{"domainRules":[{"name":"mask"}]}`)}, false))
	b.runLine(t, "odradek topics create a")
	for _, choice := range []string{"latest", "id:1", "testdata/schemas/money.proto"} {
		clitest.ExpectText(t, b.runLine(t, "odradek produce a --registry-url "+url+
			" --value-schema "+choice), `the rule "mask"`, "--ignore-rules", "exit status 1")
	}
	output := b.runLine(t, "odradek produce a --value-schema 1 --ignore-rules --registry-url "+url)
	if strings.Contains(output, "exit status") {
		t.Error(output)
	}
}

// Each context has its own schema 1, and the bytes of a record fit both.
func TestSchemaContexts(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b, url := startTestBroker(t), registrytest.Start(t)
	api := " --registry-url " + url
	eu := api + "/contexts/.eu"
	b.mustRun(t, `{"id": 1}`,
		splitWords("produce a --value-schema testdata/schemas/order.avsc"+api)...)
	for _, subject := range []string{":.eu:b-value", ":.us:c-value"} {
		if _, stderr, status := runCommand(false, `"long"`,
			splitWords("schemas register "+subject+api)...); status != 0 {
			t.Fatal(stderr)
		}
	}
	b.mustRun(t, "7\n8", splitWords("produce b --value-schema latest"+eu)...)
	for _, test := range []struct{ line, stdout, stderr string }{
		{"consume a --decode" + api, `{"id":1}` + "\n", ""},
		{"consume b --decode" + eu, "7\n8\n", ""},
		{"consume b --decode" + api, `{"id":7}` + "\n" + `{"id":8}` + "\n", `with "/contexts/.eu"`},
		{"consume b --decode" + eu + "," + url, "", "select different contexts"},
		{"schemas list" + eu, ":.eu:b-value\t1\t1\tAVRO\tfalse\n", ""},
	} {
		args := splitWords(test.line)
		if args[0] == "consume" {
			args = append(args, "-b", b.address)
		}
		stdout, stderr, _ := runCommand(false, "", args...)
		if stdout != test.stdout || strings.Count(stderr, test.stderr) != 1 {
			t.Errorf("%s printed %q and %q", test.line, stdout, stderr)
		}
	}
}

func TestRegistryOutageLosesNoRecord(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	var down atomic.Bool
	handler := registrytest.Handler()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if down.Load() && r.URL.Path == "/schemas/ids/2" {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		handler.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	b, api := startTestBroker(t), " --registry-url "+server.URL
	b.mustRunAll(t, "queues create q --topic a --max-deliveries 2 "+
		"--config share.assignment.interval.ms=0")
	for i, file := range []string{"order", "order-2", "order"} {
		b.mustRun(t, fmt.Sprintf(`{"id": %d}`, i),
			splitWords("produce a --value-schema testdata/schemas/"+file+".avsc"+api)...)
	}
	down.Store(true)
	start := func(line string) *testBroker { return startCommand(t, splitWords(line)...) }
	flags := " --decode -b " + b.address + api
	waiting := []*testBroker{start("consume a --follow" + flags),
		start("queues work q" + flags + " -- cat")}
	clitest.ExpectText(t, b.runLine(t, "odradek consume a --group g --timeout 1s"+flags),
		"{\"id\":0}\n! ", "partition 0 offset 1: schema 2: the schema registry is unavailable",
		"exit status 1")
	for _, command := range waiting {
		command.awaitLog(t, `(?s)(\{"id":0\}.*retrying)`)
	}
	down.Store(false)
	for _, command := range waiting {
		command.awaitLog(t, `(?s)(\{"id":1,"note":""\}.*\{"id":2\})`)
		command.cancel()
	}
	waiting[1].awaitLog(t, `(3 accepted, 0 released)`)
	const rest = `{"id":1,"note":""}` + "\n" + `{"id":2}` + "\n"
	if got := b.runLine(t, "odradek consume a --group g"+flags); got != rest {
		t.Errorf("the group resumed with %q", got)
	}
}
