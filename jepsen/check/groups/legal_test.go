package groups

import (
	"testing"

	"pgregory.net/rapid"

	"odradek/dev/testkit/suite"
	_ "odradek/dev/testkit/suite/fixedseed"
	"odradek/jepsen/check"
)

// Histories of a correct group pass every invariant and the search.
func TestLegalHistoriesPass(t *testing.T) {
	suite.QuickChecks(t, 20)
	for name, kind := range map[string]struct{ consumer, expires bool }{
		"classic": {}, "consumer": {consumer: true}, "classic, expiring": {expires: true},
		"consumer, expiring": {consumer: true, expires: true},
	} {
		t.Run(name, func(t *testing.T) {
			verify := func(h *History) {
				if verdict, _ := RunSearched(h, check.Search{}); verdict.Result != check.Pass {
					t.Fatalf("%v\n%s", verdict, formatHistory(h))
				}
			}
			rapid.Check(t, func(t *rapid.T) {
				verify(legalHistory(rapidChooser{t}, kind.consumer, kind.expires, 150))
			})
			for seed := range suite.Size[uint64](20, 800) {
				verify(legalHistory(newSeeded(seed), kind.consumer, kind.expires, 400))
			}
		})
	}
}
