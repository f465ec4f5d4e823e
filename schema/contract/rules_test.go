package contract

import (
	"testing"

	"odradek/schema"
)

func TestFieldRuleNeedsItsTag(t *testing.T) {
	const encrypt = `"type":"ENCRYPT","tags":["PII"]`
	untagged := schema.Definition{Text: `{"default":"","confluent:tags":["PUBLIC"]}`}
	for i, c := range []struct {
		rule string
		schema.Definition
		stops bool
	}{
		{encrypt, untagged, false},
		{`"type":"ENCRYPT"`, untagged, true},
		{`"type":"CEL","tags":["PII"]`, untagged, true},
		{encrypt, schema.Definition{Text: `{"confluent:tags":["PII"]}`}, true},
		{encrypt, schema.Definition{Text: `{"confluent:tags":["\u0050II"]}`}, true},
		{encrypt, schema.Definition{Text: `tags: "P" "II"`}, true},
		{encrypt, schema.Definition{Metadata: []byte(`{"tags":{"**.card":["PII"]}}`)}, true},
		{encrypt, schema.Definition{References: []schema.Reference{{Name: "Card"}}}, true},
	} {
		c.RuleSet = []byte(`{"domainRules":[{` + c.rule + `}]}`)
		if err := CheckWrite(schema.Version{Definition: c.Definition}); (err != nil) != c.stops {
			t.Errorf("case %d: %v", i, err)
		}
	}
}
