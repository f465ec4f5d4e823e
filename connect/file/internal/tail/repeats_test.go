package tail

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"odradek/connect"
	"odradek/dev/testkit/suite"
)

func TestCopiesWithABackupsName(t *testing.T) {
	for name, script := range map[string]string{
		"first start": "add a.log 1|2|; cp a.log COPY; expect 1 2",
		"running":     "add a.log 1|2|; expect 1 2; cp a.log COPY; add a.log 3|; expect 3",
		"refreshed":   "add a.log 1|; cp a.log COPY; expect 1; add a.log 2|; cp a.log COPY; expect 2",
		"outlives":    "add a.log 1|; cp a.log COPY; expect 1; scan; rm a.log; expect; stop; wait",
		"deleted":     "add a.log 1|; cp a.log COPY; expect 1; stop; rm COPY; expect",
		"rotated": "add a.log 1|; expect 1; stop; cp a.log COPY; add a.log 2|; mv a.log a.log.1;" +
			"gzip a.log.1; add a.log 3|; expect 2 3",
		"truncated": "add a.log 1|; expect 1; add a.log 2|; scan; cp a.log COPY; set a.log 3|;" +
			"expect 2 3",
		"another log": "add a.log 1|; add COPY 1|; expect 1; add COPY 2|; expect 1 2",
	} {
		for _, backup := range []string{"a.log.orig", "a.log~", "a.save"}[:suite.Size(1, 3)] {
			for _, restart := range []bool{false, true} {
				runScript(t, name+","+backup, "a*", strings.ReplaceAll(script, "COPY", backup), restart)
			}
		}
	}
}

func TestCopyIsFoundAmongManyEqualLogs(t *testing.T) {
	suite.LongOnly(t)
	const logs = 4 * maxOriginals
	var script string
	for i := range logs {
		script += fmt.Sprintf("add %c%c.log 1|;", 'a'+i/26, 'a'+i%26)
	}
	script += "expect" + strings.Repeat(" 1", logs)
	runScript(t, "near", "*", script+"; cp bk.log bk.log.orig; expect", false)
	runScript(t, "far", "*",
		script+"; cp aa.log old-aa.log; expect; failed old-aa.log; rm old-aa.log", false)
}

func TestEditedLogContinues(t *testing.T) {
	for name, script := range map[string]string{
		"vi":       "mv a a~; add a 1|2|3|; expect 3; rm a~",
		"slow":     "mv a a~; expect; add a 1|; expect; add a 2|3|; expect 3",
		"unread":   "add a 3|; mv a a.orig; add a 1|2|3|4|; expect 3 4",
		"rotation": "mv a a.prev; add a 1|2|3|; expect 1 2 3",
	} {
		for _, pattern := range []string{"a", "a*"} {
			for _, restart := range []bool{false, true} {
				runScript(t, name, pattern, "add a 1|2|; expect 1 2;"+script, restart)
			}
		}
	}
}

func TestPossibleCopiesStop(t *testing.T) {
	scripts := map[string]string{
		"moved away": "cp a.log a.log.friday; expect; failed a.log.friday; rm a.log.friday",
		"differs":    "add a.log.err 1|; expect; failed a.log.err; add a.log.err 5|; expect 1 5",
		"stays": "cp a.log a-copy.log; expect; rm a.log; expect; stop; wait; expect;" +
			"failed a-copy.log; rm a-copy.log",
		"read": "cp a.log a.log.x; expect; failed position; alter a.log.x 0; expect 1 2",
		"skipped": "cp a.log a.log.x; expect; failed position; alter a.log.x 4; add a.log.x 3|;" +
			"expect 3",
		"unrelated": "cp a.log b.log; expect 1 2",
	}
	for name, script := range scripts {
		runScript(t, name, "*", "add a.log 1|2|; expect 1 2;"+script, false)
	}
}

func TestTimesDistinguishCopiesFromTwins(t *testing.T) {
	dir := suite.Must(os.Open(t.TempDir()))
	defer dir.Close()
	if birthTime(dir) == 0 {
		t.Skip("the file system has no creation times")
	}
	runScript(t, "copy", "*",
		timed("add a 1|2|; sh touch a; expect 1 2; sh sleep 0.02; cp a b; expect; failed b; rm b"), false)
	var headers string
	for i := range 2 * maxOriginals {
		headers += fmt.Sprintf("add m%c%c 10:00:01|;", 'a'+i/26, 'a'+i%26)
	}
	headers += "expect" + strings.Repeat(" 10:00:01", 2*maxOriginals)
	runScript(t, "behind headers", "*", headers+
		timed("; add a 1|2|; sh touch a; expect 1 2; sh sleep 0.02; cp a z; expect; failed z; rm z"),
		false)
	runScript(t, "twins", "*", timed("sh touch a b; add a 1|2|; add b 1|2|;")+
		"expect 10:00:01 10:00:02 10:00:01 10:00:02", false)
}

func TestGenerationThatMayRepeatMoreThanAHeaderStops(t *testing.T) {
	long := strings.Repeat("x", sampleBytes)
	for position, want := range map[int]string{0: long + " 2", len(long) + 1: "2"} {
		runScript(t, fmt.Sprint(position), "a", strings.ReplaceAll(
			"add a LONG|; expect LONG; stop; cp a a.2; add a 2|; sh sleep 0.02; cp a a.1; set a 3|;"+
				"expect 3; stop; expect; failed a.1;", "LONG", long)+
			fmt.Sprintf("alter a.1 %d a; expect %s", position, want), false)
	}
}

// alter stops the source, and sets an offset as an operator would.
func (f *fixture) alter(path string, position int64, origin string) {
	f.stop()
	o := connect.SourceOffset{Partition: map[string]any{"filename": path},
		Offset: map[string]any{"position": position, "origin": origin}}
	f.offsets[fmt.Sprint(o.Partition)] = o
}
