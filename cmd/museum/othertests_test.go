package main

import (
	"strings"
	"testing"

	"odradek/cmd/museum/mutate"
	"odradek/internal/base/suite"
)

// TestOtherTests breaks a search in core/order, which its own tests notice, and judges the
// same place without a change, which they do not.
func TestOtherTests(t *testing.T) {
	suite.LongOnly(t)
	t.Chdir("../..")
	packages, err := mutate.Load(".", "./core/order")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range packages[0].Mutations() {
		if m.Kind != mutate.Negate {
			continue
		}
		source := packages[0].Source(m.File)
		j := &judgement{}
		// Nobody uses the package, as far as this test is concerned.
		o := &otherTests{users: map[string][]string{}}
		if err := o.judge(t.Context(), t.TempDir(), m, source, j); err != nil {
			t.Fatal(err)
		}
		if len(j.Tested) != 1 || !strings.HasPrefix(j.Test, "core/order Test") {
			t.Errorf("%s: tested %v, found by %q", m, j.Tested, j.Test)
		}
		m.Text, j = string(source[m.From:m.To]), &judgement{}
		if err := o.judge(t.Context(), t.TempDir(), m, source, j); err != nil || j.Test != "" {
			t.Errorf("no mutation is found by %q, %v", j.Test, err)
		}
		return
	}
	t.Fatal("core/order has no condition")
}
