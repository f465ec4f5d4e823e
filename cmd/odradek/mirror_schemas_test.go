package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"odradek/cmd/odradek/internal/clitest"
	"odradek/dev/testkit/suite"
)

// schemaSite is a cluster with a registry and the topic orders.
type schemaSite struct {
	*testBroker
	t   *testing.T
	url string
}

func startSchemaSite(t *testing.T) schemaSite {
	b := startTestBroker(t)
	registry := startCommand(t, "registry", "--listen", "0", "-b", b.address)
	t.Cleanup(func() { stopConnect(t, registry) })
	s := schemaSite{b, t, registry.awaitLog(t, registryAnnounced)}
	suite.Await(t, time.Minute, "the registry",
		func() bool { return strings.HasPrefix(getFromRegistry(t, s.url+"/readyz"), "200") })
	b.mustRunAll(t, "topics create orders -p 1")
	return s
}

func (s schemaSite) run(stdin, line string) string {
	s.t.Helper()
	return s.mustRun(s.t, stdin, append(strings.Fields(line), "--registry-url", s.url)...)
}

// order registers a schema with one field, and produces a record with it.
func (s schemaSite) order(field string) {
	s.run("", "schemas register orders-value "+appendText(s.t, s.t.TempDir(), "order.avsc",
		`{"type":"record","name":"Order","fields":[{"name":"`+field+`","type":"int","default":0}]}`))
	s.run(fmt.Sprintf(`{%q:7}`, field), "produce orders --value-schema latest")
}

func (s schemaSite) connect(settings ...string) *testBroker {
	file := appendText(s.t, s.t.TempDir(), "c.properties", strings.Join(settings, "\n"))
	p := startConnect(s.t, s.testBroker, "run", file)
	s.t.Cleanup(func() {
		p.cancel()
		<-p.status
	})
	return p
}

func (s schemaSite) mirror(source schemaSite, topics string) *testBroker {
	return s.connect("name=mirror", "connector.class=MirrorSourceConnector", "topics="+topics,
		"replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
		"source.cluster.alias=east", "source.cluster.bootstrap.servers="+source.address)
}

func TestMirroredRecordsKeepTheirSchemas(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east, west := startSchemaSite(t), startSchemaSite(t)
	east.order("price")
	west.order("count")
	mirror := west.mirror(east, "orders,_schemas")
	mirror.awaitLog(t, `(would overwrite the target's own schemas)`)
	mirror.awaitLog(t, `(schema ID 1 means another schema)`)
	if strings.Contains(west.mustRun(t, "", "consume", "_schemas"), "price") {
		t.Error("the source's schema was copied")
	}
	west.mustRun(t, "", "consume", "orders", "--committed", "--follow", "--max", "2")
	west.expectLines(t, "odradek consume orders --decode --registry-url "+west.url,
		`offset 1: .*schemas import --context \.east`)

	east.run(west.run("", "schemas export --context ."), "schemas import - --context .west")
	west.run(east.run("", "schemas export --context ."), "schemas import - --context .east")
	if got := west.run("", "consume orders --decode"); got != "{\"count\":7}\n{\"price\":7}\n" {
		t.Errorf("decoded %s", got)
	}
	clitest.ExpectText(t, getFromRegistry(t, west.url+"/contexts/.east/schemas/ids/1"), "price")
	clitest.ExpectText(t, west.run("", "schemas export --context east"), `"orders-value"`, "price")
	west.expectLines(t, "odradek consume orders --offset 1 --decode --registry-url "+east.url, "price")

	west.mustRunAll(t, "topics create again -p 1")
	exported := west.run("", "consume orders --decode --json")
	west.run(exported, "produce again --json --value-schema same")
	clitest.ExpectText(t, west.run("", "consume again --decode"), "count", "price")

	out := filepath.Join(t.TempDir(), "out")
	sink := west.connect("name=out", "connector.class=file-sink", "topics=orders", "file="+out,
		"key.converter=StringConverter", "value.converter=AvroConverter",
		"value.converter.schema.registry.url="+west.url)
	sink.awaitLog(t, `(2) records`)
	clitest.ExpectText(t, string(suite.Must(os.ReadFile(out))), "count", "price")
}

func TestStandbyRegistry(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east, west := startSchemaSite(t), startSchemaSite(t)
	east.order("price")
	mirror := west.mirror(east, "orders,_schemas,_schemas_ids")
	suite.Await(t, time.Minute, "the copy of the schema",
		func() bool { return strings.Contains(getFromRegistry(t, west.url+"/schemas/ids/1"), "price") })
	// A record that overtakes its schema has an origin header, but later ones must not.
	offset := 0
	suite.Await(t, time.Minute, "a copy without an origin header", func() bool {
		got := west.run("", "consume orders --decode --follow --max 1 --format %v%h --offset "+
			strconv.Itoa(offset))
		clitest.ExpectText(t, got, "price")
		east.order("price")
		offset++
		return !strings.Contains(got, "schema_id.origin")
	})
	west.order("count")
	east.order("weight")
	mirror.awaitLog(t, `(version 2 of subject orders-value differs)`)
}
