package pipeline

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"odradek/connect"
	"odradek/connect/internal/exact"
	"odradek/dev/testkit/suite"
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

func TestHiddenFieldOfAReplacedKeyLeavesTheKeyHeaders(t *testing.T) {
	const oldKey = `{"email":"old"}`
	const rekey, mask = "ValueToKey fields=n,", "MaskField$Value fields=email,"
	for chain, want := range map[string]string{
		rekey + mask:                           "{}",
		mask + rekey:                           "{}",
		mask + "ValueToKey fields=email":       "{}",
		mask + "Drop$Key":                      "{}",
		mask + "ExtractField$Key field=id":     "{}",
		rekey + "ReplaceField$Value include=n": "{}",
		rekey + "ReplaceField$Value renames=email:e, MaskField$Value fields=e": "{}",
		rekey + "MaskField$Value fields=n":                                     oldKey,
		rekey + "MaskField$Value fields=email predicate=p":                     oldKey,
		"ValueToKey fields=email," + mask:                                      oldKey,
		"ExtractField$Key field=email," + mask:                                 oldKey,
		mask + "HoistField$Key field=k":                                        oldKey,
	} {
		config := pairs("topics=t; key.converter=JsonConverter; key.converter.schemas.enable=false; " +
			"value.converter=JsonConverter; value.converter.schemas.enable=false; " +
			"predicates=p; predicates.p.type=RecordIsTombstone")
		var aliases []string
		for step := range strings.SplitSeq(strings.TrimSuffix(chain, ","), ",") {
			alias := fmt.Sprint("t", len(aliases))
			aliases = append(aliases, alias)
			for _, setting := range strings.Fields("type=" + strings.TrimSpace(step)) {
				name, value, _ := strings.Cut(setting, "=")
				config["transforms."+alias+"."+name] = value
			}
		}
		config["transforms"] = strings.Join(aliases, ",")
		spec := suite.Must(Parse(testSink, config, nil))
		r := connect.SinkRecord{Origin: connect.Origin{
			Key: []byte(`{"id":1,"email":"new"}`), Value: []byte(`{"email":"new","n":1}`),
			Headers: []connect.Header{{Key: exact.OldKey, Value: []byte(oldKey)}}}}
		_, err := spec.New().Decode(t.Context(), &r)
		if got := string(r.Headers[0].Value); got != want || err != nil {
			t.Errorf("%s: got %s, %v; want %s", chain, got, err, want)
		}
		r.Origin.Headers = []connect.Header{{Key: exact.NewKey, Value: []byte("Struct{email=old}")}}
		_, err = spec.New().Decode(t.Context(), &r)
		if got := r.Headers[0].Value; (got != nil) != (want == oldKey) || err != nil {
			t.Errorf("%s: got %s, %v", chain, got, err)
		}
		// Offsets are not specific to a record, so predicates do not count for them.
		hidden := want != oldKey || strings.Contains(chain, "predicate")
		if spec.HidesKeyField("email") != hidden {
			t.Errorf("%s: HidesKeyField is %t", chain, !hidden)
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

func TestKeyFieldIsFollowedIntoAFlattenedEnvelope(t *testing.T) {
	for masked, want := range map[string]bool{"after_email": true, "after_name": false} {
		config := pairs("topics=t; transforms=a,b,c; transforms.a.type=Flatten$Value; " +
			"transforms.a.delimiter=_; transforms.b.type=ValueToKey; transforms.b.fields=after_n; " +
			"transforms.c.type=MaskField$Value; transforms.c.fields=" + masked)
		if got := suite.Must(Parse(testSink, config, nil)).HidesKeyField("email"); got != want {
			t.Errorf("with a mask on %s, HidesKeyField is %t", masked, got)
		}
	}
}
