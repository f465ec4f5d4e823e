package catalog

import (
	"fmt"
	"strings"
	"testing"

	"odradek/internal/testing/script"
)

// everyEvidence returns all combinations. The last four fields vary fastest.
func everyEvidence() (all []Evidence) {
	for n := range 2 * 3 * 3 * 3 * 16 {
		row := n / 16
		e := Evidence{Records: row/27 == 1, Copy: Copy(row / 9 % 3), Place: Place(row / 3 % 3),
			Home: Home(row % 3), Candidate: n&8 != 0, Uploaded: n&4 != 0, Trace: n&2 != 0,
			LossAccepted: n&1 != 0}
		if e.Copy != NoCopy || e.Place == Recorded { // without a copy, there is no place
			all = append(all, e)
		}
	}
	return all
}

const tableHeader = `# The result of Decide for every combination of evidence.
# Online: o open, c create. Offline: R await repair, U unconfirmed, L lost, M missing.

                          candidate  - - - - - - - - y y y y y y y y
                           uploaded  - - - - y y y y - - - - y y y y
                              trace  - - y y - - y y - - y y - - y y
                      loss accepted  - y - y - y - y - y - y - y - y
records  copy     place      home`

func TestDecisionTable(t *testing.T) {
	var table strings.Builder
	table.WriteString(tableHeader)
	for i, e := range everyEvidence() {
		if i%16 == 0 {
			place := []string{"recorded", "moved", "elsewhere"}[e.Place]
			if e.Copy == NoCopy {
				place = ""
			}
			fmt.Fprintf(&table, "\n%-9v%-9s%-11s%-7s", e.Records,
				[]string{"none", "empty", "written"}[e.Copy], place,
				[]string{"online", "failed", "absent"}[e.Home])
		}
		fmt.Fprintf(&table, " %c", "ocRULM"[Decide(e)])
	}
	script.Check(t, "testdata/decisions.txt", table.String()+"\n")
}

// TestDecisionsKeepTheGuarantees holds whatever the table says.
//
//soak:exhaustive
func TestDecisionsKeepTheGuarantees(t *testing.T) {
	for _, e := range everyEvidence() {
		action := Decide(e)
		online := isOnline(e)
		require := func(guarantee string, premise, conclusion bool) {
			if premise && !conclusion {
				t.Errorf("%s, but %+v leads to action %d", guarantee, e, action)
			}
		}
		found := e.Copy != NoCopy
		expected := found && e.Place == Recorded
		explained := found && e.Place != Elsewhere
		require("only a log that exists is opened", action == Open, found)
		require("no log is created next to another", action == Create, !found && !e.Trace)
		require("only an operator gives up records", action == Create && e.Records, e.LossAccepted)
		require("only an operator lets a doubtful copy lead",
			online && e.Records && e.Candidate && !explained, e.LossAccepted)
		require("the offsets in a bucket are not reused",
			online && e.Records && e.Uploaded && e.Copy != WrittenCopy, expected)
		require("the records of a failed disk are not replaced",
			e.Records && e.Home == HomeFailed && !explained, action == AwaitRepair)
		require("a log is served from its recorded directory", expected, online)
		require("a moved log is served", explained && e.Copy == WrittenCopy, online)
		require("a replica without records needs no operator",
			!e.Records && !e.Trace && e.Home == HomeOnline, online)
		require("an old catalogue lets no substitute for an unavailable log lead",
			online && e.Candidate && e.Home != HomeOnline && !explained,
			e.Copy == WrittenCopy && e.LossAccepted)
		require("only a failed disk prevents re-replication", action == AwaitRepair, e.Home == HomeFailed)
		require("a missing log has an online directory to report it", action == Missing,
			e.Trace || e.Home == HomeOnline)
		for _, relax := range []func(*Evidence){
			func(e *Evidence) { e.Records = false },
			func(e *Evidence) { e.Trace = false },
			func(e *Evidence) { e.Candidate = false },
			func(e *Evidence) { e.Uploaded = false },
			func(e *Evidence) { e.Home = HomeOnline },
			func(e *Evidence) { e.LossAccepted = true },
		} {
			better := e
			relax(&better)
			require("less doubt takes no replica offline", online, isOnline(better))
		}
	}
}

func isOnline(e Evidence) bool { return Decide(e) == Open || Decide(e) == Create }
