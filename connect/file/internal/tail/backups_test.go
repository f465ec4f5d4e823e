package tail

import (
	"os"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
)

// timed turns the lines 1 and 2 of a script into events.
var timed = strings.NewReplacer(
	"1|2|", "10:00:01|10:00:02|", "expect 1 2", "expect 10:00:01 10:00:02").Replace

func TestBackupsAreNotRead(t *testing.T) {
	suite.LongOnly(t)
	backups := map[string]string{
		"bak":        "cp a.log a.log.bak",
		"number":     "cp a.log a.log.2",
		"date":       "cp a.log a.log-20260131",
		"archive":    "pack a.log a.log.gz",
		"compressed": "cp a.log a.log.2; gzip a.log.2",
		"partial":    "set a.log.2 1|2|3",
		"several":    "set a.log.4 1|2|; cp a.log a.log.3; cp a.log a.log.2",
		"refreshed":  "set a.log.bak 1|2|; wait; wait; wait; expect; cp a.log a.log.bak",
	}
	rotations := map[string]string{
		"none":         "add a.log 5|",
		"rename":       "mv a.log a.log.1; add a.log 5|",
		"compress":     "mv a.log a.log.1; gzip a.log.1; add a.log 5|",
		"copytruncate": "sh sleep 0.02; cp a.log a.log.1; set a.log 5|",
		"extension":    "mv a.log a-1.log; add a.log 5|",
	}
	tasks := map[string]string{
		"running": "BACKUP; expect; add a.log 4|; expect 4; ROTATE; expect 5",
		"stopped": "BACKUP; expect; stop; add a.log 4|; ROTATE; expect 4 5",
		"down":    "BACKUP; stop; add a.log 4|; ROTATE; expect 4 5",
	}
	const expire = "; wait; expect; rm a.log.1; rm a.log.1.gz; rm a-1.log; expect; stop;" +
		"mv a.log a.log.1; add a.log 6|; expect 6; wait; wait; wait; expect; stop"
	for b, backup := range backups {
		for r, rotate := range rotations {
			for _, task := range []string{"down", "running", "stopped"} {
				script := strings.NewReplacer("BACKUP", backup, "ROTATE", rotate).Replace(tasks[task])
				for _, pattern := range []string{"a*", "a.log"} {
					runScript(t, b+","+r+","+task, pattern,
						timed("add a.log 1|2|3|; expect 1 2 3;"+script+expire), false)
				}
			}
		}
	}
}

func TestBackupsAndEqualGenerations(t *testing.T) {
	suite.LongOnly(t)
	for name, script := range map[string]string{
		"copy of a generation":    "mv a a.1; add a 3|; expect 3; cp a.1 a.bak; expect",
		"copy after a rotation":   "mv a a.1; add a 3|; cp a.1 a.bak; cp a.1 a.old; expect 3",
		"copy before a rotation":  "cp a a.1; wait; expect; mv a.1 a.2; mv a a.1; add a 3|; expect 3",
		"copy of a new file":      "mv a a.1; add a 3|; cp a a.bak; add a 4|; expect 3 4",
		"copies and a truncation": "cp a a.2; add a 3|; cp a a.1; expect 3; set a 4|; expect 4; rm a.1",
		"copy outlives the log":   "add a 3|; cp a a.1; scan; stop; rm a; expect 3",
		"equal generations":       "mv a a.2; add a.1 1|2|; add a 3|; expect 1 2 3; logged again",
		"equal truncations":       "cp a a.2; cp a a.1; set a 3|; expect 1 2 3",
		"longer truncation":       "cp a a.2; add a.1 1|2|3|; set a 4|; expect 1 2 3 4",
		"longer archive":          "mv a a.2; add a.1 1|2|3|; gzip a.1; add a 4|; expect 1 2 3 4",
		"late generation":         "mv a a.1; add a 3|; expect 3; stop; pattern a*; add a.2 1|; expect 1",
		"only a long header":      "cp a a.2; add a.1 1|2|3|; set a 1|2|4|; expect 1 2 3 1 2 4",
	} {
		for _, pattern := range []string{"a", "a*"} {
			for _, restart := range []bool{false, true} {
				runScript(t, name, pattern, "add a 1|2|; expect 1 2;"+script, restart)
			}
		}
	}
}

func TestTimesDistinguishBackups(t *testing.T) {
	dir := suite.Must(os.Open(t.TempDir()))
	defer dir.Close()
	if birthTime(dir) == 0 {
		t.Skip("the file system has no creation times")
	}
	for name, script := range map[string]string{
		"backup":     timed("add a 1|2|; cp a a.1; add a 3|; wait; expect 1 2 3"),
		"truncated":  "add a 1|2|; TICK; cp a a.1; set a 1|2|3|; wait; expect 1 2 1 2 3",
		"daily":      "add a.20260101 1|2|; TICK; add a.20260102 1|2|3|; wait; expect 1 2 1 2 3",
		"overlap":    "add a 1|; expect 1; stop; cp a a.2; add a 2|; mv a a.1; add a 3|; expect 2 3",
		"generation": "add a.1 1|2|; TICK; add a 1|2|3|; wait; expect 1 2 1 2 3",
		"bak":        "add a.bak 1|; sh touch a.bak; TICK; add a 1|2|; wait; expect 1 1 2",
		"idle":       timed("add a 1|2|; expect 1 2; stop; cp a a.2; mv a a.1; add a 3|; expect 3"),
		"ascending":  "add a 1|2|; expect 1 2; stop; mv a a.1; TICK; add a.2 1|2|; expect 1 2",
		"rotated":    "add a.2 1|2|; TICK; add a.1 1|2|3|; add a 4|; wait; expect 1 2 1 2 3 4",
	} {
		runScript(t, name, "a*", strings.ReplaceAll(script, "TICK", "sh sleep 0.02"), false)
	}
}
