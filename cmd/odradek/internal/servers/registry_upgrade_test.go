package servers

import (
	"context"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/process"
	"odradek/netio/loopback"
	"odradek/schema"
	"odradek/schema/client"
)

// This file tests that a registry continues with what the released binary has stored, and beside
// it. Run it with `make upgrade`.

var released, current = os.Getenv("RELEASED_BIN"), os.Getenv("ODRADEK_BIN")

// stopAll is set for a release that supports neither a rolling upgrade nor a downgrade.
var stopAll = os.Getenv("STOP_ALL") != ""

const (
	inner = `{"type":"fixed","name":"Inner","size":1}`
	mask  = `{"domainRules":[{"mode":"WRITE","name":"mask","type":"CEL_FIELD"}]}`
)

func protobuf(body string) schema.Definition {
	return schema.Definition{Type: schema.Protobuf, Text: `syntax = "proto3"; ` + body}
}

// requests includes pairs of schemas that only release 0.4 tells apart.
var requests = []struct {
	subject string
	schema.Definition
}{
	{"inner", schema.Definition{Text: inner}},
	{"outer", schema.Definition{Text: `["Inner"]`,
		References: []schema.Reference{{Name: "Inner", Subject: "inner", Version: 1}}}},
	{"outer", schema.Definition{Text: "[ " + inner + " ]"}},
	{"order", schema.Definition{Text: `{"type": "int", "a": 1, "b": 2}`}},
	{"order", schema.Definition{Text: `{"type": "int", "b": 2, "a": 1}`}},
	{"rules", schema.Definition{Text: `"int"`, RuleSet: []byte(mask),
		Metadata: []byte(`{"properties":{"owner":"ann"},"tags":{}}`)}},
	{"rules", schema.Definition{Text: `"int"`}},
	{"a-key", schema.Definition{Text: `"int"`, Metadata: []byte(`{"properties":{"a":"1"}}`)}},
	{"a-key", schema.Definition{Text: `"long"`, Metadata: []byte(`{"properties":{"a":"2"}}`)}},
	{"a-key", schema.Definition{Text: `"int"`}},
	{":.eu:form", schema.Definition{Type: schema.JSON,
		Text: `{"type": "object", "properties": {"b": {"maximum": 1e-05}, "a": {"title": "<é>"}}}`}},
	{"oneof", protobuf(`message M { oneof o { int32 a = 1; } int32 b = 2; }`)},
	{"oneof", protobuf(`message M { int32 b = 2; oneof o { int32 a = 1; } }`)},
	{"nested", protobuf(`import "google/protobuf/timestamp.proto"; enum E { Z = 0; B = 2; A = 1; }
		message M { map<string, E> m = 2; message N {} optional google.protobuf.Timestamp t = 1; }`)},
}

// startRegistry runs a command whose last flag takes the registry's address.
func startRegistry(t *testing.T, binary string, args ...string) (c *client.Client, stop func()) {
	address := loopback.MustFreeAddress(t)
	command := exec.Command(binary, append(args, address)...)
	command.Env = []string{"HOME=" + t.TempDir()} // a node would take ODRADEK_BIN for a setting
	p := suite.Must(process.Start(command, process.Options{}))
	t.Cleanup(p.Kill)
	c = suite.Must(client.New(client.Config{URLs: address, Timeout: time.Minute}))
	suite.NoError(t, p.Await(t.Context(), 100*time.Millisecond, time.Minute,
		func(ctx context.Context) error {
			_, err := c.Contexts(ctx)
			return err
		}))
	return c, func() { suite.NoError(t, p.Stop(syscall.SIGTERM, time.Minute)) }
}

// registerAll returns the versions that a serializer and a deserializer get for the requests.
func registerAll(t *testing.T, c *client.Client) (versions []schema.Version) {
	ctx := t.Context()
	for _, normalize := range []bool{false, true} {
		for _, r := range requests {
			if normalize {
				r.subject += "-normalized"
			}
			id := suite.Must(c.Register(ctx, r.subject, r.Definition, normalize))
			found := suite.Must(c.Lookup(ctx, r.subject, r.Definition, normalize))
			versions = append(versions, found, suite.Must(c.ByID(ctx, r.subject, id)))
		}
	}
	return versions
}

func TestUpgrade(t *testing.T) {
	if released == "" || current == "" {
		t.Skip("needs RELEASED_BIN and ODRADEK_BIN; run make upgrade")
	}
	help := suite.Must(exec.Command(released, "registry", "--help").CombinedOutput())
	if !strings.Contains(string(help), "_schemas") {
		t.Skip("the release has no registry")
	}
	ctx := t.Context()
	broker := loopback.MustFreeAddress(t)
	serve := []string{"serve", "--shards", "1", "--log.dirs", t.TempDir(),
		"--listeners", "PLAINTEXT://" + broker, "--registry"}
	old, stop := startRegistry(t, released, serve...)
	want := registerAll(t, old)
	highest := suite.Must(old.Register(ctx, "erased", schema.Definition{Text: `"float"`}, false))
	suite.Must(old.DeleteSubject(ctx, "erased", false))
	suite.Must(old.DeleteSubject(ctx, "erased", true))
	compare := func(instance string, c *client.Client) {
		if diff := cmp.Diff(want, registerAll(t, c)); diff != "" {
			t.Fatalf("%s (-released +got):\n%s", instance, diff)
		}
	}
	if !stopAll {
		beside, stopBeside := startRegistry(t, current, "registry", "--bootstrap", broker, "--listen")
		compare("a new instance on the released broker", beside)
		stopBeside()
	}
	stop()

	upgraded, _ := startRegistry(t, current, serve...)
	compare("the upgraded node", upgraded)
	id := suite.Must(upgraded.Register(ctx, "rules", schema.Definition{Text: `"long"`}, false))
	reader := upgraded
	if !stopAll {
		reader, _ = startRegistry(t, released, "registry", "--bootstrap", broker, "--listen")
	}
	compare("after a new version", reader)
	latest := suite.Must(reader.ByVersion(ctx, "rules", schema.Latest))
	if id <= highest || latest.ID != id || string(latest.RuleSet) != mask {
		t.Errorf("after ID %d, the next is %d, and the latest version has ID %d and the rules %s",
			highest, id, latest.ID, latest.RuleSet)
	}
}
