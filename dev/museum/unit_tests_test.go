package main

import (
	"strings"
	"testing"

	"odradek/dev/museum/internal/mutate"
	"odradek/dev/testkit/suite"
)

// TestUnitTests checks that the tests of core/order detect a negated condition, and pass when the
// mutation changes nothing.
func TestUnitTests(t *testing.T) {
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
		j := &outcome{}
		// Pretend that the package has no importers.
		o := &unitTests{importers: map[string][]string{}}
		if err := o.evaluate(t.Context(), t.TempDir(), m, source, j); err != nil {
			t.Fatal(err)
		}
		if len(j.Tested) != 1 || !strings.HasPrefix(j.Test, "core/order Test") {
			t.Errorf("%s: tested %v, found by %q", m, j.Tested, j.Test)
		}
		m.Text, j = string(source[m.From:m.To]), &outcome{}
		if err := o.evaluate(t.Context(), t.TempDir(), m, source, j); err != nil || j.Test != "" {
			t.Errorf("no mutation is found by %q, %v", j.Test, err)
		}
		return
	}
	t.Fatal("core/order has no condition")
}
