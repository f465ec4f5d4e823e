package simserve

import (
	"os"
	"path/filepath"
	"testing"

	"odradek/cmd/internal/cli"
	"odradek/dev/testkit/suite"
	"odradek/schema"
	"odradek/schema/client"
)

// orderSchema fits the generated records.
const orderSchema = `{"type":"record","name":"Order","fields":[{"name":"id","type":"string"},` +
	`{"name":"key","type":"string"},{"name":"amount","type":"long"}]}`

func writeSchema(t *testing.T, text string) (path string) {
	path = filepath.Join(t.TempDir(), "schema.avsc")
	suite.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func TestRegistryNeedsNoBroker(t *testing.T) {
	t.Parallel()
	v := startServe(t, "--port 0 --nodes 1 --json --schema in-value="+writeSchema(t, orderSchema),
		"--fault", "kill broker-1")
	registry := suite.Must(client.New(client.Config{URLs: v.ready().Registry}))
	v.await(`"text":"kill`)
	id, err := registry.Register(t.Context(), "out-key", schema.Definition{Text: `"string"`}, false)
	if err != nil || id != 2 {
		t.Errorf("got the ID %d and %v, want the ID after that of --schema", id, err)
	}
	v.interrupt()
	v.expect(0)
}

func TestRegistryEnvironment(t *testing.T) {
	t.Setenv(cli.RegistryURLVariable, "production")
	t.Setenv(cli.RegistryPasswordVariable, "secret")
	script := shell(`$0 ping && echo "[$ODRADEK_REGISTRY_PASSWORD]$ODRADEK_REGISTRY_URL"`)
	v := startServe(t, plain+"--registry", script...)
	v.expect(0, "and the schema registry at http://127.0.0.1:", "[]http://127.0.0.1:")
}

func TestSchemaUsageErrors(t *testing.T) {
	order := writeSchema(t, orderSchema)
	number := writeSchema(t, `"long"`)
	for _, c := range [][2]string{
		{"--schema " + order, "expected SUBJECT=FILE"},
		{"--schema a=missing.avsc", "no such file"},
		{"--schema a=" + writeSchema(t, `"Money"`), "`odradek schemas register` in --setup"},
		{"--schema a=" + order + " --schema a=" + number, "incompatible"},
		{"--schema a=" + order + " --registry=false", "requires the registry"},
		{"--schema a=" + order + " --html " + order, "would overwrite"},
		{checked + "--schema in-value=" + number + " -- true", "--records-file"},
	} {
		startServe(t, "--port 0 "+c[0]).expect(cli.ExitUsage, c[1])
	}
}

// The application copies the encoded records, whose JSON differs from that in the file.
func TestMatchIsDecoded(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	records := filepath.Join(t.TempDir(), "records")
	suite.NoError(t, os.WriteFile(records, []byte(`{"amount": 1, "key": "k", "id": "a"}`), 0o600))
	flags := checked + "--ignore-commits --schema in-value=" + writeSchema(t, orderSchema)
	for _, match := range []string{"json:id", "value"} {
		v := startServe(t, flags+" --records-file "+records+" --match "+match, "--", os.Args[0], "none")
		v.expect(0, "seed 1: pass")
	}
}

func TestHintForInputWithoutSchema(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	v := startServe(t, checked+"--registry -- false")
	v.expect(exitInconclusive, "--schema in-value=FILE")
}
