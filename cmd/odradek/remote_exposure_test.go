package main

import "testing"

func TestRecordsThatAreOnlyLocalAreShown(t *testing.T) {
	t.Parallel()
	b := startTieredBroker(t)
	b.mustRunAll(t, "topics create trickle -c remote.storage.enable=true", "topics create local")
	b.mustRun(t, "a\nb\n", "produce", "trickle")
	b.mustRun(t, "a\n", "produce", "local")
	b.eventually(t, "odradek remote describe --json", `"trickle","backup":"tiered","records":2,`)
	b.expectLines(t,
		"odradek remote describe", `events\ttiered\t0\t0\t.*local\tnone\t1\t`,
		"tty odradek cluster health", `up to 2 records .* 1 topic without a backup \(local\)`,
		"tty odradek remote describe events", `Every record is in the object store`)
}

func TestStateTopicsAreGuarded(t *testing.T) {
	t.Parallel()
	b := startTestBroker(t)
	b.mustRunAll(t, "topics create shop-streams-manifest shop-sums-changelog web-site-changelog",
		"topics create registry -c state.kind=schemas")
	b.expectLines(t,
		"odradek produce registry", `is internal: it stores the schemas.*--force`,
		"odradek topics alter shop-sums-changelog -p 9 --yes", `is internal: it stores a store`)
	b.mustRun(t, "a\n", "produce", "web-site-changelog")
}
