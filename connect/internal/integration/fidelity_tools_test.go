package integration

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"math/rand/v2"
	"os"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/schema"
)

// TestSchemasOfOtherTools uses what testdata/generate.py has recorded. Every record must arrive.
func TestSchemasOfOtherTools(t *testing.T) {
	converters := map[schema.Type]string{schema.Avro: "AvroConverter",
		schema.Protobuf: "ProtobufConverter", schema.JSON: "JsonSchemaConverter"}
	s := newFidelitySite(t)
	for line := range bytes.Lines(suite.Must(os.ReadFile("testdata/samples.jsonl"))) {
		var sample struct {
			Name, Schema string
			Format       schema.Type
			Payloads     [][]byte
			Meanings     []json.RawMessage
		}
		suite.NoError(t, json.Unmarshal(line, &sample))
		for seed := range suite.Size[uint64](1, 12) {
			topic := topic{converter: converters[sample.Format], format: sample.Format,
				versions: []string{sample.Schema}}
			for i, payload := range sample.Payloads {
				topic.add(payload, recordedMeaning(parseJSON(sample.Meanings[i])))
			}
			g := &generator{Rand: rand.New(rand.NewPCG(seed, 0))}
			topic.addTransform(g)
			if err := s.check(g, &topic, new(tally)); err != nil {
				t.Errorf("%s, seed %d: %v", sample.Name, seed, err)
			}
		}
	}
}

// recordedMeaning reads JSON in which an object such as {"$date": 1} is a value of that Avro type.
func recordedMeaning(v any) any {
	switch v := v.(type) {
	case json.Number:
		return number(v)
	case []any:
		for i := range v {
			v[i] = recordedMeaning(v[i])
		}
	case object:
		for name, member := range v {
			if name[0] == '$' {
				return recordedScalar(name[1:], member)
			}
			v[name] = recordedMeaning(member)
		}
	}
	return v
}

func recordedScalar(typeName string, v any) any {
	for _, t := range avroTimes {
		if t.name == typeName {
			return moment{t.kind, number(v).Num(), t.unit}
		}
	}
	switch typeName {
	case "decimal":
		return rational(v.(string))
	case "float":
		f, _ := number(v).Float32()
		return f
	}
	return suite.Must(base64.StdEncoding.DecodeString(v.(string)))
}
