package console

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/console/web"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
	"odradek/schema"
	"odradek/schema/registry/registrytest"
	"odradek/schema/serde"
)

// schemaTopic is a topic of one partition, and a registry in which its values are orders with ID 1.
type schemaTopic struct {
	*recordsTopic
	registry *testRegistry
}

func TestRecordsWithSchemas(t *testing.T) {
	suite.LongOnly(t)
	cluster := nodetest.Start(t)
	for name, test := range map[string]func(schemaTopic){
		"decode": schemaTopic.decode, "undecodable": schemaTopic.undecodable,
		"outage": schemaTopic.outage, "integers": schemaTopic.integers,
		"unknown": schemaTopic.unknownIDs, "produce": schemaTopic.produce,
		"expansion": schemaTopic.expansion, "none": schemaTopic.noRegistry,
		"replaced": schemaTopic.replaced, "order": schemaTopic.keyOrder,
	} {
		cluster.CreateTopic(name, 1)
		t.Run(name, func(t *testing.T) {
			v := schemaTopic{&recordsTopic{visitor: visit(t, cluster.Addrs()), name: name,
				path: "/topics/" + name}, startRegistry(t, registrytest.Handler())}
			v.router = routes(web.Options{Timeout: time.Minute}, v.registry.config)
			v.registry.add(name+"-value", schema.Avro, avroRecord("Order", idField))
			v.await(v.path, "Nothing has been produced")
			v.newProducer()
			test(v)
		})
	}
}

func prefixed(id int, payload ...byte) string {
	return string(append(binary.BigEndian.AppendUint32([]byte{0}, uint32(id)), payload...))
}

func order(id int64) string { return prefixed(1, binary.AppendVarint(nil, id)...) }

func (v schemaTopic) writeRecords(records ...*kgo.Record) {
	suite.NoError(v.t, v.producer.ProduceSync(v.t.Context(), records...).FirstErr())
}

// newSession discards the connection to the registry and its cache.
func (v schemaTopic) newSession() {
	v.session = visit(v.t, v.producer.OptValue(kgo.SeedBrokers).([]string)).session
}

func (v schemaTopic) decode() {
	poll := v.link(v.get(v.path+"?filter=value.id>7"), "data-tail")
	latest, err := v.registry.ByVersion(v.t.Context(), v.name+"-value", schema.Latest)
	suite.NoError(v.t, err)
	guid, err := hex.DecodeString("01" + strings.ReplaceAll(latest.GUID, "-", ""))
	suite.NoError(v.t, err)
	key := v.registry.add("elsewhere", schema.JSON, `{"type":"object"}`)
	v.write(order(7), order(9007199254740993), order(70_000)) // the last one has 8 bytes
	v.writeRecords(&kgo.Record{Key: []byte(prefixed(key, []byte(`{"k":"<b>"}`)...)), Value: []byte{10},
		Headers: []kgo.RecordHeader{{Key: serde.ValueHeader, Value: guid}}})

	v.get(v.path).expect(200, `Avro 1 {"id":7}`, `{"id":70000}`, `{"id":5}`,
		`JSON Schema 2 {"k":"<b>"}`).lacks("not decoded")
	v.get(poll).expect(200, "2 records", "9007199254740993")
	v.get(v.path+"?filter=value.id=9007199254740992").expect(200, "No matches")
	v.get(v.path+`?q="id":+5`).expect(200, "1 record,")
	v.get(v.path+"?q=id&in=key").expect(200, "No matches")
	v.get(v.path+"?value=hex").expect(200, "00 00 00 00 01 0e").lacks("Avro")
	v.get(v.path+"/export?filter=value.id=7").expect(200, `"offset":0`).lacks(`"offset":1`)
	record := v.path + "/records/0/"
	v.get(record+"0").expect(200, "6 bytes", "Decoded with Avro 1 as Order")
	v.get(record+"3").expect(200, "Decoded with Avro "+latest.GUID)
	v.get("/schema-ids/"+latest.GUID).expect(200, "Order")
	for part, want := range map[string]string{"value": order(7), "value.json": `{"id":7}` + "\n"} {
		if got := v.get(record + "0/" + part).Body.String(); got != want {
			v.t.Errorf("%s: downloaded %q", part, got)
		}
	}
}

func (v schemaTopic) undecodable() {
	v.write(order(7)+"x", prefixed(9, 14), order(8))
	v.get(v.path).expect(200, "not decoded 00 00 00 00 01 0e 78", `{"id":8}`).lacks(`{"id":7}`)
	v.get(v.path+"?filter=value.id=7").expect(200, "matches may be missing", "schema 9")
	v.get(v.path + "?filter=value.id=7&value=hex").expect(200).lacks("matches may be missing")
	v.get(v.path+"/records/0/0").expect(200, "does not match schema 1")
	v.get(v.path+"/records/0/0/value.json").expect(400, "does not match schema 1")
	v.get(v.path+"/export?q=8").expect(400, "Nothing was exported", "undecoded=stored")
	v.get(v.path+"/export?q=8&undecoded=stored").expect(200, `"offset":2`)
}

// noRegistry checks that binary data is no failure unless the format asks for a schema.
func (v schemaTopic) noRegistry() {
	v.router = routes(web.Options{Timeout: time.Minute}, nil)
	v.writeRecords(&kgo.Record{Key: binary.BigEndian.AppendUint64(nil, 1<<40), Value: []byte("a")})
	v.get(v.path).expect(200, "1 record,").lacks("decode")
	v.write(prefixed(1, []byte("text")...))
	v.get(v.path+"?q=text").expect(200, "1 record,", "connect a registry").lacks("decoded")
	v.get(v.path + "/records/0/1").expect(200).lacks("decoded")
	v.get(v.path+"/export?q=text").expect(200, `"offset":1`)
	v.get(v.path+"?q=text&value=schema").expect(200, "matches may be missing", "no schema registry")
	v.get(v.path+"/export?q=text&value=schema").expect(400, "no schema registry")
}

// replaced checks that a produced record is not shown with the previous registry's schema.
func (v schemaTopic) replaced() {
	var current atomic.Value
	current.Store(registrytest.Handler())
	r := startRegistry(v.t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		current.Load().(http.Handler).ServeHTTP(w, r)
	}))
	v.router = routes(web.Options{Timeout: time.Minute}, r.config)
	v.newSession()
	r.add(v.name+"-value", schema.Avro, avroRecord("Order", idField))
	v.write(order(7))
	v.get(v.path).expect(200, `{"id":7}`)
	current.Store(registrytest.Handler())
	r.add(v.name+"-value", schema.Avro, avroRecord("Stock", `{"name":"left","type":"long"}`))
	done := v.post(v.path+"/produce", "value", `{"left": 3}`, "value-encoding", "schema")
	v.get(done.expect(http.StatusSeeOther).Header().Get("Location")).expect(200, "as Stock")
}

func (v schemaTopic) outage() {
	poll := v.link(v.get(v.path+"?q=id"), "data-tail")
	v.write(order(7), prefixed(2, 0), prefixed(3, 0))
	for status, text := range map[int]string{503: "is unavailable", 403: "denied access"} {
		v.newSession()
		v.registry.status.Store(int64(status))
		before := v.registry.requests.Load()
		v.get(v.path).expect(200, text, "00 00 00 00 01 0e")
		if n := v.registry.requests.Load() - before; status == 503 && n != 1 {
			v.t.Errorf("sent %d requests to an unavailable registry", n)
		}
		v.get(v.path+"?q=id").expect(status, text, "Text or Hex", "Value as").lacks("No matches")
		v.get(poll).expect(status, text)
		v.get(v.path+"/export?q=id").expect(min(status, 500), "Nothing was exported", text)
		v.get(v.path+"?q=0e&value=hex").expect(200, "1 record,")
		v.get(v.path+"/export").expect(200, `"offset":2`)
		v.get(v.path+"/produce").expect(200, text)
	}
}

// integers checks keys that begin like a schema ID, and one that even parses.
func (v schemaTopic) integers() {
	integer := func(n uint64) *kgo.Record {
		return &kgo.Record{Key: binary.BigEndian.AppendUint64(nil, n)}
	}
	var records []*kgo.Record
	for i := range uint64(200) {
		records = append(records, integer(i), integer(1<<24+i), integer(1_800_000_000_000+i),
			&kgo.Record{Key: fmt.Appendf(nil, "\x00%015x", i*0x9e3779b97f4a7c15)})
	}
	v.writeRecords(records...)
	before := v.registry.requests.Load()
	v.get(v.path+"?q=id").expect(200, "No matches").lacks("decoded")
	if n := v.registry.requests.Load() - before; n > 4 {
		v.t.Errorf("sent %d requests", n)
	}
	v.get(v.path).expect(200, "50 records").lacks("Avro", "decoded")
	v.writeRecords(integer(1<<24 | 0x808001))
	v.get(v.path+"?q=id").expect(200, "No matches", "can be an integer or have schema 1")
	v.get(v.path+"?q=id&key=schema").expect(200, "1 record,", ":8192}")
	v.get(v.path + "?q=id&key=int").expect(200).lacks("decoded")
}

// expansion checks a small payload whose JSON is large.
func (v schemaTopic) expansion() {
	name := strings.Repeat("n", 1000)
	id := v.registry.add("large", schema.Avro,
		`{"type":"array","items":{"type":"enum","name":"E","symbols":["`+name+`"]}}`)
	array := append(binary.AppendVarint(nil, 20_000), make([]byte, 20_001)...)
	v.write(prefixed(id, array...), order(7))
	v.get(v.path).expect(200, "exceeds 16", `{"id":7}`)
}

func (v schemaTopic) unknownIDs() {
	v.write(order(7))
	v.get(v.path).expect(200, `{"id":7}`)
	var values []string
	for id := range 500 {
		values = append(values, prefixed(100+id, 0))
	}
	v.write(values...)
	before := v.registry.requests.Load()
	v.get(v.path+"?q=id").expect(200, "1 record,", "matches may be missing")
	if n := v.registry.requests.Load() - before; n > 41 { // the client can send two for each lookup
		v.t.Errorf("sent %d requests", n)
	}
}

func (v schemaTopic) keyOrder() {
	id := v.registry.add(v.name+"-key", schema.Protobuf,
		`syntax = "proto3"; message K { oneof who { int64 user = 1; } bool live = 3; }`)
	post := func(order string) response {
		return v.post(v.path+"/produce", "key", `{"user":7,"live":true}`, "key-encoding", "schema",
			"key-order", order)
	}
	stores := func(order string, want ...byte) {
		v.t.Helper()
		record := post(order).expect(http.StatusSeeOther).Header().Get("Location")
		if got := v.get(record + "/key").Body.String(); got != prefixed(id, want...) {
			v.t.Errorf("order %q: stored %x", order, got)
		}
	}
	stores("go", 0, 24, 1, 8, 7)
	stores("", 0, 24, 1, 8, 7)
	stores("number", 0, 8, 7, 24, 1)
	post("").expect(400, "the topic has both", "Select the key field order")
}

func (v schemaTopic) produce() {
	form := v.path + "/produce"
	if n := strings.Count(v.get(form).Body.String(), `value="schema" selected`); n != 1 {
		v.t.Errorf("%d fields have the schema encoding", n)
	}
	post := func(value string, pairs ...string) response {
		return v.post(form, append(pairs, "value", value, "value-encoding", "schema",
			"key-encoding", "schema")...)
	}
	stores := func(r response, want string) {
		v.t.Helper()
		record := r.expect(http.StatusSeeOther).Header().Get("Location")
		if got := v.get(record + "/value").Body.String(); got != want {
			v.t.Errorf("stored %q, want %q", got, want)
		}
		v.get(record).expect(200, "Key null", "Decoded with")
	}
	stores(post(`{"id": 7}`), order(7))
	v.registry.add(v.name+"-value", schema.Avro, avroRecord("Order", idField, optionalField))
	stores(post(`{"id": 7, "note": ""}`), prefixed(2, 14, 0))
	stores(post(`{"id": 7}`, "value-version", "1"), order(7))
	v.registry.add("p", schema.Protobuf, `syntax = "proto3"; message A {} message B { int32 n = 1; }`)
	stores(post(`{"n": 5}`, "value-subject", "p", "value-message", "B"), prefixed(3, 2, 2, 8, 5))

	post(`{"id": "kept"}`).expect(400, "Cannot encode the value", "id", "kept")
	post(`{}`, "value-subject", "p", "value-message", "C").expect(400, "Cannot encode")
	post(`{}`, "value-version", "0").expect(400, "Invalid version")
	post(`{"id": 7}`, "key", "1").expect(404, "Cannot encode the key")
	post(`{"id": 7}`, "header-name", serde.ValueHeader, "header-value", "01",
		"header-encoding", "hex").expect(400, "Remove the header")
	v.get(v.path).expect(200, "4 records")
}
