package pipeline

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"odradek/connect"
	"odradek/connect/internal/exact"
	"odradek/internal/testing/suite"
)

func TestFieldToHideMustExist(t *testing.T) {
	const withSchema = `{"schema":{"type":"struct","fields":[{"type":"string","field":"card"}]},` +
		`"payload":{"card":"SECRET"}}`
	for use, fails := range map[string]bool{
		"MaskField$Value; fields=card":                          false,
		"MaskField$Value; fields=Card":                          true,
		"MaskField$Value; fields=card,pin":                      true,
		"MaskField$Value; fields=card,pin; optional.fields=pin": false,
		"ReplaceField$Value; blacklist=after.card":              true,
		"ReplaceField$Value; exclude=pin; optional.fields=pin":  false,
		"ReplaceField$Value; exclude=pin; include=id":           false,
	} {
		for _, input := range []string{`{"card":"SECRET"}`, `{"card":null}`, withSchema} {
			config := transcriptConfig(use, input)
			if !strings.Contains(use, "optional") {
				delete(config, "transforms.t.optional.fields")
			}
			spec, err := Parse(testSink, config, nil)
			suite.NoError(t, err)
			r := connect.SinkRecord{Origin: connect.Origin{Value: []byte(input)}}
			keep, err := spec.New().Decode(t.Context(), &r)
			if keep == fails || Tolerable(err) == fails || !spec.HidesFields() {
				t.Errorf("%s: %s: got %t, %v", use, input, keep, err)
			}
		}
	}
}

func TestHiddenKeyFieldIsNotInKeyHeaders(t *testing.T) {
	for use, want := range map[string]string{
		"MaskField$Key; fields=card":     `{"card":"","id":1}`,
		"ReplaceField$Key; exclude=card": `{"id":1}`,
		"ReplaceField$Key; include=id":   `{"id":1}`,
	} {
		config := transcriptConfig(use, "")
		config["key.converter"] = "Json"
		config["key.converter.schemas.enable"] = "false"
		spec, err := Parse(testSink, config, nil)
		suite.NoError(t, err)
		headers := []connect.Header{{Key: exact.OldKey, Value: []byte(`{"id":1,"card":"SECRET"}`)}}
		notes := exact.Notes{{Path: []string{exact.OldKey, "card"}, Text: "SECRET"}}
		r := connect.SinkRecord{Origin: connect.Origin{
			Key: []byte(`{"id":2,"card":"SECRET"}`), Headers: notes.Write(headers)}}
		_, err = spec.New().Decode(t.Context(), &r)
		if err != nil || len(r.Headers) != 1 || string(r.Headers[0].Value) != want {
			t.Errorf("%s: got %s, %v", use, r.Headers, err)
		}
	}
}

// topicValues is a Catalog and Samples.
type topicValues map[string][]string

func (v topicValues) Topics() []string { return slices.Sorted(maps.Keys(v)) }

func (v topicValues) NeverHad(topic, _ string) bool { return v[topic] == nil }

func (v topicValues) Read(topic string, _ *connect.Origin) (found []connect.Origin, _ error) {
	for _, value := range v[topic] {
		found = append(found, connect.Origin{Value: []byte(value)})
	}
	return found, nil
}

func TestRecordMayLackAFieldIfTypoAndRenameAreRuledOut(t *testing.T) {
	topics := topicValues{"users": {`{`, `{"id":1,"card":"x","more":{}}`}, "staff": {`{"card":"x"}`}}
	for _, c := range []struct {
		field, topic, value  string
		bySamples, byCatalog bool
	}{
		{"card", "orders", `{"total":1}`, true, true},
		{"card", "orders", `{"Card":"x"}`, false, false},
		{"card", "users", `{"id":2,"pan":null}`, true, false},
		{"card", "users", `{"id":2,"pan":"x"}`, false, false},
		{"card", "users", `{"more":[{"card":"x"}]}`, false, false},
		{"crad", "users", `{"card":"x"}`, false, false},
		{"crad", "users", `{"ts_ms":1}`, true, true},
		{"crad", "users", `{"status":"END","data_collections":[]}`, true, true},
		{"crad", "users", `{"__deleted":"true","card":null}`, true, true},
		{"crad", "users", `{"__deleted":"true","card":"x"}`, false, false},
		{"crad", "users", `{"schema":{"type":"struct","name":"io.debezium.connector.common.Heartbeat",` +
			`"fields":[{"type":"int64","field":"ts_ms"}]},"payload":{"ts_ms":1}}`, true, true},
	} {
		config := transcriptConfig("ReplaceField$Value; exclude="+c.field, c.value)
		spec, err := Parse(testSink, config, nil)
		suite.NoError(t, err)
		sampling, consulting := spec.New(), spec.New()
		sampling.Samples = topics
		consulting.Catalog = topics
		for p, want := range map[*Pipeline]bool{sampling: c.bySamples, consulting: c.byCatalog} {
			r := connect.SinkRecord{Origin: connect.Origin{Value: []byte(c.value)}}
			r.Origin.Topic = c.topic
			if keep, err := p.Decode(t.Context(), &r); keep != want {
				t.Errorf("%v, samples %t: got %t, %v", c, p == sampling, keep, err)
			}
		}
	}
}
