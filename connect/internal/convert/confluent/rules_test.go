package confluent

import (
	"errors"
	"testing"

	"odradek/connect/internal/convert"
	"odradek/dev/testkit/suite"
	"odradek/schema"
	"odradek/schema/contract"
)

func TestRulesAreNotSkipped(t *testing.T) {
	const latest = " auto.register.schemas=false use.latest.version=true"
	for _, c := range []struct {
		ruleSet, settings      string
		stopsSource, stopsSink bool
	}{
		{`{"domainRules":[{"mode":"WRITE"}]}`, "", true, false},
		{`{"domainRules":[{}]}`, "auto.register.schemas=false use.schema.id=1", true, false},
		{`{"domainRules":[{"type":"ENCRYPT"}]}`, latest, true, false},
		{`{"domainRules":[{"mode":"READ"}]}`, latest, false, true},
		{`{"migrationRules":[{"mode":"UPGRADE"}]}`, latest, false, true},
		{`{"domainRules":[{}]}`, tolerateSchema + "=true" + latest, true, true},
		{`{"domainRules":[{}]}`, ignoreRules + "=true" + latest, false, false},
	} {
		f := newFixture(t)
		raw := f.produce(f.register(schema.Avro, `"string"`), `"secret"`)
		suite.Must(f.client.Register(t.Context(), "t-value",
			schema.Definition{RuleSet: []byte(c.ruleSet)}, false))
		check := func(role string, err error, stops bool) {
			stopped := errors.Is(err, contract.ErrRule) && errors.Is(err, convert.ErrSchema)
			if stopped != stops || (err != nil) != stops {
				t.Errorf("a %s with %s and %s: %v", role, c.ruleSet, c.settings, err)
			}
		}
		_, err := f.encode(schema.Avro, c.settings, suite.Must(f.decode(schema.Avro, "", raw)))
		check("source", err, c.stopsSource)
		_, err = f.decode(schema.Avro, c.settings, raw)
		check("sink", err, c.stopsSink)
	}
}
