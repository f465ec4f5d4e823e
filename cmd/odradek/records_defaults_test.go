package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"odradek/internal/testing/suite"
)

func TestAbortedRecordsAreNeitherPrintedNorRun(t *testing.T) {
	t.Parallel()
	b := startTestBroker(t)
	defer b.stop(t)
	b.mustRunAll(t, "queues create q -t orders -c share.assignment.interval.ms=0", "produce orders")
	b.leaveOpen(t, "orders", "one")
	b.expectLines(t,
		"odradek consume orders", "^pw\n$", // the open transaction withholds nothing else
		"printf 'after' | odradek produce orders -q", "^$",
		"odradek consume orders --committed", "^pw\n$",
		"odradek consume orders --timeout 2s", "^pw\n.*open transaction withholds.*exit status 1",
		"odradek transactions abort --id one", "aborted",
		"odradek consume orders", "^pw\nafter\n$",
		"odradek consume orders --isolation-level read_uncommitted", "^pw\nopen\nafter\n$",
		"kafka-console-consumer.sh --topic orders --from-beginning --max-messages 2", "^pw\nopen\n",
		"odradek queues work q --until-empty -- cat", "^pw\nafter\n!")
}

func writeExport(t *testing.T, lines string) string {
	path := filepath.Join(t.TempDir(), "export.jsonl")
	suite.NoError(t, os.WriteFile(path, []byte(lines), 0o600))
	return path
}

func TestImportStopsForRecordsThatWouldExpire(t *testing.T) {
	t.Parallel()
	b := startTestBroker(t)
	defer b.stop(t)
	now := time.Date(2026, 1, 31, 18, 0, 0, 0, time.UTC) // the clock of runProgramAt
	aged := func(age time.Duration) string {
		return fmt.Sprintf(`{"value":"v","timestamp":%d}`+"\n", now.Add(-age).UnixMilli())
	}
	const day = 24 * time.Hour
	lines := aged(0) + aged(6*day) + aged(7*day-time.Minute) + aged(0)
	file := " --json --file " + writeExport(t, lines)
	b.mustRunAll(t, "topics create week", "topics create forever -c retention.ms=-1",
		"topics create stamped -c message.timestamp.type=LogAppendTime",
		"topics create compacted -c cleanup.policy=compact")
	b.expectLines(t,
		"odradek produce week"+file, "line 3: the record would expire.* is 7 d.*exit status 1",
		"odradek consume week", "^$",
		"odradek produce missing"+file, "line 3: the record would expire.* is 7 d.*exit status 1",
		"odradek produce forever"+file, "^! 4 records",
		"odradek produce stamped"+file, "replaces the timestamps\n! 4 records",
		"odradek produce week --new-timestamps"+file, "^! 4 records",
		"odradek produce week --force"+file, "^! 4 records",
		`printf '{"key":"k","value":"v","timestamp":5}' | odradek produce compacted --json`,
		"^! 1 record",
		"printf '"+lines+"' | odradek produce week --json", "failed: 2 records.*line 3")
}

// The source's producers chose the partitions with another hash than the import's.
func TestImportKeepsThePartitionsIfTheirNumberIsTheSame(t *testing.T) {
	t.Parallel()
	b := startTestBroker(t)
	defer b.stop(t)
	b.mustRunAll(t, "topics create source piped filed hashed -p 3", "topics create wider -p 4")
	for _, partition := range []string{"0", "1", "2"} {
		b.mustRun(t, "v\n", "produce", "source", "--key", "k", "-p", partition)
	}
	export := b.mustRun(t, "", "consume", "source", "--json")
	uncounted := writeExport(t, strings.ReplaceAll(export, `,"partitionCount":3`, ""))
	for line, spread := range map[string]bool{
		"piped": true, "filed --file " + uncounted: true, "hashed --keep-partitions=false": false,
		"wider": false, "wider --file " + uncounted: false,
	} {
		got := b.runLine(t, "printf '"+export+"' | odradek produce --json "+line)
		if !strings.Contains(got, "3 records (") || strings.Contains(got, "to 3 partitions") != spread {
			t.Errorf("produce %s: %s", line, got)
		}
	}
}
