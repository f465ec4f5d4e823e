package pipeline

import (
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
