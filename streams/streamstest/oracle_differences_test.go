package streamstest_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"odradek/streams"
)

// differences lists the output of both libraries for each transcript in testdata/differences.
//
// Two more differences show in the ordinary transcripts, whose topologies undo them. Java drops a
// delete in a join with a table ("joined-delete"), and counts one in a window ("counted-delete").
var differences = []struct{ name, topology, java, want string }{
	// When time jumps, Java's store expires a window before its final result is emitted.
	{"expired-final-window", "tumbling-count-grace0-close",
		"a@100-110 1 100", "a@0-10 1 1, a@100-110 1 100"},
	// Java's store also loses a session before its final result is emitted, when it drops a segment.
	{"expired-final-session", "session-count-grace0-close",
		"a@60010-60010 1 60010", "a@59990-59990 1 59990, a@60010-60010 1 60010"},
	// In Java, a record that a filter drops closes no window, and releases no unmatched record.
	{"filtered-window", "filtered-window", "", "a@0-10 1 1"},
	{"filtered-join", "join-left-filtered", "", "a A+? 1"},
	// Java's store hides a session 1 ms before it closes, so a record splits or overwrites it.
	{"hidden-open-session", "session-count-grace0",
		"a@10-10 1 10, b@15-15 1 15, a@10-10 1 10", "a@10-10 1 10, b@15-15 1 15, a@10-10 2 10"},
	// Java drops headers from session updates, though not from final results or other windows.
	{"session-headers", "session-count-grace0", "a@1-1 1 1", "a@1-1 1 1 h=trace"},
	// Java omits the old value of a session whose start equals its end, so it counts that session
	// twice.
	{"regrouped-session", "session-regrouped", "a 1 1, a 2 1", "a 1 1, a 1 1"},
	// Java subtracts an old value for the new window 13-23, and adds the window 24-34 twice.
	{"regrouped-sliding", "sliding-regrouped",
		"a 1 20, a 2 23, a 2 23, a 3 34, a 4 34", "a 1 20, a 2 23, a 3 23, a 4 34, a 4 34"},
	// Java's foreign-key join mistakes a right value of zero bytes for a missing row.
	{"empty-foreign-value", "foreign-left", "a A+? 2", "a A+ 2"},
	// Java's explicit repartitioning silently drops records with a null key.
	{"repartition-null-key", "stream-repartition", "", "null A 1"},
	// In Java's in-memory store, a record with a null value can expire join records. Go matches Java's
	// RocksDB store.
	{"memory-join-store", "join-inner-before10-after10-grace0", "", "a A+C 20"},
	// If Before or After is 0 or less, Java expires a record early and misses an in-order partner.
	{"one-sided-join", "join-inner-before0-after10-grace0", "", "a A+C 20"},
	// Java clamps a window that ends before time 0 to time 0, and so joins a record outside the
	// window.
	{"join-near-epoch", "join-inner-before15-after-5-grace5", "a B+A 3", ""},
	// If a left row changes twice in quick succession, Java can discard the response that would
	// delete its result. The result then stays, although the row has no partner.
	{"stale-foreign-result", "foreign-inner-stale", "a Q1+H 2", "a Q1+H 2, a null 3"},
}

func TestDifferencesFromJava(t *testing.T) {
	for _, d := range differences {
		t.Run(d.name, func(t *testing.T) {
			steps := readTranscript(t, filepath.Join("testdata", "differences", d.name+".txt"))[0]
			var java []string
			for _, s := range steps {
				java = append(java, s.outputs...)
			}
			if got := strings.Join(java, ", "); got != d.java {
				t.Errorf("Java emits %q, want %q", got, d.java)
			}
			all := allCases()
			all["filtered-window"] = filteredWindow
			records := slices.Concat(replay(t, all[d.topology], steps, schedules[0])...)
			if got := strings.Join(formatRecords(records), ", "); got != d.want {
				t.Errorf("Go emits %q, want %q", got, d.want)
			}
		})
	}
}

func filteredWindow(s sources) *stream {
	grouped := s.stream("in").Filter(keep).Repartition("g", 0).GroupByKey()
	final := windows["tumbling"].Grace(0).EmitOnClose()
	return updates(streams.WindowedBy(grouped, final).Count("t"))
}

// withJavaLosses applies to Go's output two differences that the recorder does not work
// around: repartition-null-key and session-headers.
func withJavaLosses(topology string, records []record) []record {
	if topology == "stream-repartition" {
		return slices.DeleteFunc(records, func(r record) bool { return r.NullKey })
	}
	onClose := strings.HasSuffix(topology, "-close") || topology == "session-rekeyed"
	if strings.HasPrefix(topology, "session-") && !onClose {
		for i := range records {
			records[i].Headers = nil
		}
	}
	return records
}

// deletesStaleResult reports whether a mismatch is the known difference "stale-foreign-result":
// Java emits nothing for the last step, which changes a left row, and Go deletes a result that Java
// still has for that row. Java also keeps the result of a self-join whose row is deleted.
func deletesStaleResult(topology string, steps recordedRun, got []string) bool {
	last := steps[len(steps)-1]
	key := formatToken(last.input.Key, last.input.NullKey)
	mayDiffer := (topology == "foreign-inner-stale" && last.topic == "l") ||
		(topology == "tablejoin-inner-self" && last.input.NullValue)
	if !mayDiffer || len(last.outputs) > 0 || len(got) != 1 ||
		!strings.HasPrefix(got[0], key+" null ") {
		return false
	}
	present := false
	for _, s := range steps {
		for _, output := range s.outputs {
			if fields := strings.Fields(output); fields[0] == key {
				present = fields[1] != "null"
			}
		}
	}
	return present
}

// closesByNullValue reports whether a step shows the known difference "filtered-window". Sliding
// windows drop a null value, but by then it has moved the time before the repartition topic.
func closesByNullValue(topology string, s step, got []string) bool {
	return topology == "sliding-rekeyed" && s.input.NullValue && len(s.outputs) == 0 && len(got) > 0
}

// awaitsPartner reports whether the last step shows a known difference of left and outer joins. If
// a record arrives after the end of its window, Java emits it as unmatched at once, whereas Go
// waits for the grace. From then on, the two emit unmatched records at different steps.
func awaitsPartner(topology string, steps recordedRun, got []string) bool {
	last := steps[len(steps)-1]
	isOuter := strings.HasPrefix(topology, "join-left") || strings.HasPrefix(topology, "join-outer")
	isLater := func(s step) bool { return s.input.Time.After(last.input.Time) }
	mayHaveEnded := slices.ContainsFunc(steps, isLater) || strings.Contains(topology, "-after-")
	hasGrace := !strings.HasSuffix(topology, "-grace0")
	return isOuter && mayHaveEnded && hasGrace && len(got) < len(last.outputs)
}

func withoutUnmatched(outputs []string) []string {
	isUnmatched := func(output string) bool { return strings.Contains(output, "?") }
	return slices.DeleteFunc(slices.Clone(outputs), isUnmatched)
}
