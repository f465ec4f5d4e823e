package schemas

import (
	"errors"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/schema"
	"odradek/schema/contract"
)

func TestCodecsDoNotSkipRules(t *testing.T) {
	ctx := t.Context()
	r := InMemory()
	r.ruleless = false
	for subject, mode := range map[string]string{"written": "WRITE", "read": "READ"} {
		ruleSet := `{"domainRules":[{"name":"mask","mode":"` + mode + `"}]}`
		id := suite.Must(r.open().Register(ctx, subject,
			schema.Definition{Text: `"string"`, RuleSet: []byte(ruleSet)}, false))
		ignoring := Avro[string](r, subject, `"string"`, IgnoreRules())
		data := suite.Must(ignoring.Append(nil, "secret"))
		suite.Must(ignoring.Decode(data))

		codec := Avro[string](r, subject, `"string"`)
		_, stopped := codec.Append(nil, "secret")
		_, other := codec.Decode(data)
		if mode == "READ" {
			stopped, other = other, stopped
		}
		key, keyErr := Key(ctx, codec, id)
		if mode == "WRITE" {
			_, keyErr = key.Append(nil, "secret")
		}
		if !errors.Is(stopped, contract.ErrRule) || !errors.Is(keyErr, contract.ErrRule) || other != nil {
			t.Errorf("%s: got %v; for keys %v; in the other direction %v", mode, stopped, keyErr, other)
		}
	}
}
