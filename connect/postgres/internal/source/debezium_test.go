package source

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/exact"
	"odradek/dev/testkit/suite"
)

type object = map[string]any

// TestEventsEqualDebeziums replays the scripts of testdata/debezium; see README.md there.
func TestEventsEqualDebeziums(t *testing.T) {
	var cases map[string]map[string]string
	if err := json.Unmarshal(recording(t, "cases.json"), &cases); err != nil {
		t.Fatal(err)
	}
	for name, settings := range cases {
		t.Run(name, func(t *testing.T) {
			h := newHarness(t, string(recording(t, "setup.sql")))
			h.set("skipped.operations=t", "include.unknown.datatypes=false") // Debezium's defaults
			maps.Copy(h.settings, settings)
			h.set("hiding.clear.keys.list=.*") // as in Debezium
			h.open()
			var got []object
			converter, schemas := h.jsonConverter("true"), object{}
			var xid string
			collect := func(r connect.Record) { // skips the transactions of drain
				if id := fmt.Sprint(get(r.Key, "id").Data); r.Topic != "db.transaction" ||
					strings.HasPrefix(id, xid+":") {
					got = append(got, h.event(r, converter, schemas))
				}
			}
			h.drain(collect)
			xid = h.sql(string(recording(t, "changes.sql")) + "SELECT txid_current()")
			h.drain(collect)
			lines := bytes.Split(bytes.TrimSpace(recording(t, name+".jsonl")), []byte("\n"))
			for i := range min(len(got), len(lines)) {
				want := h.parse(lines[i])
				applyKnownDifferences(want)
				delete(got[i], exact.Header)
				delete(got[i], exact.Snapshot)
				delete(got[i], exact.Truncate)
				if diff := cmp.Diff(maskVolatile(want), maskVolatile(got[i])); diff != "" {
					t.Errorf("line %d: -Debezium +got:\n%s", i+1, diff)
				}
			}
			h.equal(len(got), len(lines))
		})
	}
}

func recording(t *testing.T, name string) []byte {
	content, err := os.ReadFile("testdata/debezium/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

func (h *harness) jsonConverter(schemas string) convert.Converter {
	class := convert.Classes[0]
	h.equal(class.Name, convert.JSONClass)
	config, err := connect.NewConfig(class.Settings, map[string]string{"schemas.enable": schemas})
	suite.NoError(h, err)
	converter, err := class.New(config)
	suite.NoError(h, err)
	return converter
}

func (h *harness) parse(text []byte) (o object) {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	suite.NoError(h, decoder.Decode(&o))
	return o
}

// event converts a record to the format of the recordings, which Record.java wrote. That format
// omits a schema that equals the topic's previous one.
func (h *harness) event(r connect.Record, converter convert.Converter, schemas object) object {
	event := object{"topic": r.Topic}
	for name, value := range map[string]data.Value{"key": r.Key, "value": r.Value} {
		text, err := converter.Append([]byte{}, value)
		if suite.NoError(h, err); text == nil {
			continue
		}
		parsed := h.parse(text)
		event[name] = parsed["payload"]
		if !reflect.DeepEqual(schemas[r.Topic+name], parsed["schema"]) {
			schemas[r.Topic+name], event[name+" schema"] = parsed["schema"], parsed["schema"]
		}
	}
	for _, header := range r.Headers {
		if event[header.Key] = string(header.Value); strings.HasSuffix(header.Key, "key") {
			event[header.Key] = h.parse(header.Value)
		}
	}
	return event
}

// maskVolatile keeps only the JSON type of each value that differs between runs.
func maskVolatile(event object) object {
	mask := func(parent any, names ...string) object {
		o, _ := parent.(object)
		for _, name := range names {
			if o[name] != nil {
				o[name] = reflect.TypeOf(o[name]).Name()
			}
		}
		return o
	}
	mask(event, "__debezium.context.runId")
	value := mask(event["value"], "ts_ms", "ts_us", "ts_ns")
	mask(value["source"], "ts_ms", "ts_us", "ts_ns", "db", "sequence", "txId", "lsn")
	if mask(value["transaction"], "id"); value["status"] != nil {
		mask(event["key"], "id")
		counts := object{} // Debezium lists them in hash order, and messages under a Java identity
		collections, _ := mask(value, "id")["data_collections"].([]any)
		for _, c := range collections {
			_, table, _ := strings.Cut(c.(object)["data_collection"].(string), "public.")
			counts[table] = c.(object)["event_count"]
		}
		value["data_collections"] = counts
	}
	return event
}

// applyKnownDifferences changes a recorded event where this source differs on purpose.
func applyKnownDifferences(node any) {
	if list, ok := node.([]any); ok {
		for _, element := range list {
			applyKnownDifferences(element)
		}
	}
	o, _ := node.(object)
	switch {
	case o["connector"] != nil && o["snapshot"] == nil:
		o["snapshot"] = "false" // as Kafka's default converter writes it
	case o["connector"] != nil:
		o["txId"] = nil // a read-only snapshot has no transaction ID
	case o["type"] == "array":
		o["items"].(object)["optional"] = true // an array of enums can contain NULL too
	case o["optional"] == true && o["field"] != "snapshot":
		delete(o, "default") // converters would replace NULL with the default
	}
	for name, member := range o {
		if applyKnownDifferences(member); strings.HasPrefix(name, "__debezium") {
			delete(o, name+" schema") // this source's headers are bytes without a schema
		}
	}
}
