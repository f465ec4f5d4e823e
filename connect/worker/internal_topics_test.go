package worker

import "testing"

func TestAPatternDoesNotExportStoredConfigs(t *testing.T) {
	f := newFixture(t)
	f.produceValues("a")
	f.put(f.worker("a"), "out", "collector topics.regex=[^_].*")
	f.awaitCollected("a")
	f.produceValues("b")
	f.awaitCollected("ab")
}
