package trace

import (
	"fmt"
	"strconv"
	"strings"

	"odradek/core/base/readable"
	"odradek/sim/internal/directed"
)

// wording is how a kind of note is displayed. In details, $S, $A and $B stand for the note's
// Subject, A and B.
type wording struct{ name, details string }

// wordings maps note kinds to their display text. The kinds themselves must not be renamed: they
// are hashed, and the simulator uses them to choose which faults to inject after an event, so
// renaming one would invalidate recorded seeds.
var wordings = map[string]wording{
	// The simulator and its scenarios.
	"starts":      {"restarts", " (process $A, shards: $B)"},
	"halts":       {"halts", ": $S"},
	"fails":       {"fails", ": $S"},
	"calm":        {"fault injection ends", ""},
	"relief":      {"outages end early", ": links are restored and crashed nodes restart"},
	directed.Ends: {"end of", " $S"},
	"gets back":   {"is restored", " from $S"},

	// Brokers.
	"serves":                      {"ready", " (topics: $A, partitions: $B)"},
	"stopped cleanly":             {"clean shutdown", " (logs: $A)"},
	"tells":                       {"reports", ": $S"},
	"disk failed":                 {"disk failed", " on shard $A: $S"},
	"is offline":                  {"offline at startup", ": $S"},
	"append":                      {"append", " to $S, offsets $A to $B"},
	"journal wait ends":           {"wait for journal space ends", " (bytes: $A)"},
	"transaction ends":            {"transaction marker", " in $S-$A at offset $B"},
	"compacted":                   {"compacted", " $S, offsets $A to $B"},
	"can't be compacted":          {"compaction failed", " for $S-$A"},
	"orphan removed":              {"orphan log deleted", ": $S, end offset $A"},
	"unknown log set aside":       {"stray log renamed", ": $S, end offset $A"},
	"leader":                      {"becomes leader", " of $S-$A in epoch $B"},
	"follower":                    {"becomes follower", " of $S-$A in epoch $B"},
	"offline":                     {"replica offline", ": $S-$A in epoch $B"},
	"partition offline":           {"partition offline", ": $S-$A"},
	"moved away":                  {"replica reassigned", ": $S-$A in epoch $B"},
	"log is cut":                  {"log truncated", ": $S-$A to offset $B"},
	"fetched again":               {"re-replicates", " $S-$A from broker $B"},
	"who is in sync changes":      {"ISR change requested", " (partitions: $A)"},
	"not eligible":                {"ISR and ELR removal requested", ""},
	"broker is gone":              {"broker exit detected", ": broker $A, broker epoch $B"},
	"active controller":           {"becomes active controller", " in epoch $A"},
	"leads the quorum":            {"becomes quorum leader", " in epoch $A"},
	"leads the quorum no more":    {"quorum leadership ends", " (epoch $A)"},
	"who votes changes":           {"voter set changes", " (voters: $A, log end offset: $B)"},
	"the voters stay as they are": {"voter change failed", ": $S"},
	"metadata can't be read now":  {"metadata read failed", " before offset $A: $S"},
	"snapshot":                    {"snapshot written", ": $S at offset $A, $B bytes"},
	"snapshot installed":          {"snapshot installed", ": $S at offset $A, $B bytes"},
	"no snapshot":                 {"snapshot failed", ": $S"},
	"coordinator loads":           {"coordinator loads", " $S-$A"},
	"coordinator loaded":          {"coordinator loaded", " $S-$A (records: $B)"},
	"coordinator writes":          {"coordinator writes", " to $S-$A at offset $B"},
	"coordinator ends":            {"coordinator unloads", " $S-$A"},
	"coordinator can't be loaded": {"coordinator load failed", " for partition $A: $S"},
	"group-generation":            {"new group generation", " $A of $S (members: $B)"},
	"log directory failed":        {"log directory failed", ": $S, on shard $A"},
	"replica moved":               {"replica moved", ": $S-$A to log directory $B"},
	"share partition loaded":      {"share partition loaded", " for $S, partition $A, state epoch $B"},
	"share partition closed":      {"share partition closed", " for $S, partition $A, error code $B"},
	"share records acquired":      {"share records acquired", " for $S, partition $A, from offset $B"},
	"share locks expired":         {"share locks expired", " for $S, partition $A (records: $B)"},
	"share state stored":          {"share state stored", " for $S, partition $A, start offset $B"},

	// Names passed to env.Trace.Sometimes. Such an event has no note of its own. Its name appears only
	// in the note of a fault that the event triggered.
	"a batch is looked at beside the shard": {"batch validated on a worker thread", ""},
	"cleaner: a pass makes the log smaller": {"compaction shrinks a log", ""},
	"produce waits for room in the journal": {"produce waits for journal space", ""},

	// Clients.
	"acked":             {"write acknowledged", ": $S-$A at offset $B"},
	"claims":            {"is assigned", " $S-$A in epoch $B"},
	"gives up":          {"releases", " $S-$A at offset $B"},
	"committed":         {"committed", " offset $B of $S-$A"},
	"commit is refused": {"offset commit rejected", " in epoch $A: $S"},
	"deletes":           {"deletes offsets", " of $S (partitions: $A, error code: $B)"},
	"is refused":        {"group request rejected", " in epoch $B: $S"},
}

// NoError is the subject of the "halts" note of a process that exits without an error.
const NoError = "no reason"

// Text describes the note in one line, without its time and node. It rounds durations, escapes
// control characters and shortens very long names.
//
// Formatting only here keeps trace hashes and JSON exact, and a new event or rule needs no
// formatting of its own. In return, durations and long names must be recognized by their form.
func (n Note) Text() string { return readable.Line(n.exactText()) }

func (n Note) exactText() string {
	if n.Kind == "halts" && n.Subject == NoError {
		return "exits cleanly"
	}
	if w, known := wordings[n.Kind]; known {
		return w.name + strings.NewReplacer("$S", n.Subject, "$A", strconv.FormatInt(n.A, 10),
			"$B", strconv.FormatInt(n.B, 10)).Replace(w.details)
	}
	text := n.Kind
	if n.Subject != "" {
		text += " " + displayTransition(n.Subject)
	}
	if n.A != 0 || n.B != 0 {
		text += fmt.Sprintf(" (%d, %d)", n.A, n.B)
	}
	return text
}

// displayTransition substitutes the display name in a fault's subject of the form
// `kill after "KIND" on NODE`. The name of an internal topic may follow KIND within the quotes.
func displayTransition(subject string) string {
	const opening = ` after "`
	effect, rest, _ := strings.Cut(subject, opening)
	kind, _, _ := strings.Cut(rest, `"`)
	kind, _, _ = strings.Cut(kind, " __")
	if w, known := wordings[kind]; known {
		return effect + opening + w.name + rest[len(kind):]
	}
	return subject
}
