package storage

import (
	"fmt"
	"strings"
	"testing"

	"odradek/dev/testkit/script"
)

// everyEvidence returns all combinations. The last four fields vary fastest.
func everyEvidence() (all []startupEvidence) {
	for n := range 2 * 3 * 3 * 3 * 16 {
		row := n / 16
		e := startupEvidence{Records: row/27 == 1, Copy: replicaCopy(row / 9 % 3),
			Place: copyPlace(row / 3 % 3), Home: homeState(row % 3),
			Candidate: n&8 != 0, Uploaded: n&4 != 0, Trace: n&2 != 0, LossAccepted: n&1 != 0}
		if e.Copy != noCopy || e.Place == placeRecorded { // without a copy, there is no place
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
			if e.Copy == noCopy {
				place = ""
			}
			fmt.Fprintf(&table, "\n%-9v%-9s%-11s%-7s", e.Records,
				[]string{"none", "empty", "written"}[e.Copy], place,
				[]string{"online", "failed", "absent"}[e.Home])
		}
		fmt.Fprintf(&table, " %c", "ocRULM"[decideStartup(e)])
	}
	script.Check(t, "testdata/decisions.txt", table.String()+"\n")
}

// TestDecisionsKeepTheGuarantees holds whatever the table says.
//
//soak:exhaustive
func TestDecisionsKeepTheGuarantees(t *testing.T) {
	for _, e := range everyEvidence() {
		action := decideStartup(e)
		online := isOnline(e)
		require := func(guarantee string, premise, conclusion bool) {
			if premise && !conclusion {
				t.Errorf("%s, but %+v leads to action %d", guarantee, e, action)
			}
		}
		found := e.Copy != noCopy
		expected := found && e.Place == placeRecorded
		explained := found && e.Place != placeElsewhere
		require("only a log that exists is opened", action == actionOpen, found)
		require("no log is created next to another", action == actionCreate, !found && !e.Trace)
		require("only an operator gives up records", action == actionCreate && e.Records, e.LossAccepted)
		require("only an operator lets a doubtful copy lead",
			online && e.Records && e.Candidate && !explained, e.LossAccepted)
		require("the offsets in a bucket are not reused",
			online && e.Records && e.Uploaded && e.Copy != writtenCopy, expected)
		require("the records of a failed disk are not replaced",
			e.Records && e.Home == homeFailed && !explained, action == actionAwaitRepair)
		require("a log is served from its recorded directory", expected, online)
		require("a moved log is served", explained && e.Copy == writtenCopy, online)
		require("a replica without records needs no operator",
			!e.Records && !e.Trace && e.Home == homeOnline, online)
		require("an old catalogue lets no substitute for an unavailable log lead",
			online && e.Candidate && e.Home != homeOnline && !explained,
			e.Copy == writtenCopy && e.LossAccepted)
		require("only a failed disk prevents re-replication",
			action == actionAwaitRepair, e.Home == homeFailed)
		require("a missing log has an online directory to report it", action == actionMissing,
			e.Trace || e.Home == homeOnline)
		for _, relax := range []func(*startupEvidence){
			func(e *startupEvidence) { e.Records = false },
			func(e *startupEvidence) { e.Trace = false },
			func(e *startupEvidence) { e.Candidate = false },
			func(e *startupEvidence) { e.Uploaded = false },
			func(e *startupEvidence) { e.Home = homeOnline },
			func(e *startupEvidence) { e.LossAccepted = true },
		} {
			better := e
			relax(&better)
			require("less doubt takes no replica offline", online, isOnline(better))
		}
	}
}

func isOnline(e startupEvidence) bool {
	return decideStartup(e) == actionOpen || decideStartup(e) == actionCreate
}
