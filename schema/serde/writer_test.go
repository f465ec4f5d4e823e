package serde

import (
	"errors"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/schema"
	"odradek/schema/contract"
	"odradek/schema/registry"
	"odradek/schema/registry/state"
)

func TestWritersDoNotSkipRules(t *testing.T) {
	ctx := t.Context()
	plain := schema.Definition{Text: `"int"`}
	for ruleSet, stops := range map[string]bool{
		`{"domainRules":[{"name":"r","mode":"WRITE"}]}`:     true,
		`{"encodingRules":[{"name":"r"}]}`:                  true,
		`{"domainRules":[{"name":"r","mode":"READ"}]}`:      false,
		`{"domainRules":[{"name":"r","kind":"CONDITION"}]}`: false,
		`{"domainRules":[{"name":"r","disabled":true}]}`:    false,
		`{"domainRules":[{"name":"r"}],"enableAt":"NONE"}`:  false,
	} {
		r := registry.NewMemory()
		suite.Must(r.Register(ctx, "s", plain, false))
		suite.Must(r.Register(ctx, "s", schema.Definition{RuleSet: []byte(ruleSet)}, false))
		suite.NoError(t, r.SetConfig(ctx, "new", state.Config{"defaultRuleSet": []byte(ruleSet)}))
		s := New(r, Options{})
		for i, w := range []Writer{
			{Subject: "s", Version: schema.Latest},
			{Subject: "s", Version: 1},
			{Subject: "s", Definition: plain},
			{Subject: "s", Definition: plain, Register: true},
			{Subject: "other", ID: 2},
			{Subject: "new", Definition: plain, Register: true},
		} {
			_, err := s.ByWriter(ctx, new(w))
			if errors.Is(err, contract.ErrRule) != stops || (err != nil) != stops {
				t.Errorf("%s, writer %d: %v", ruleSet, i, err)
			}
			w.IgnoreRules = true
			suite.Must(s.ByWriter(ctx, &w))
		}
	}
}
