package tail

import (
	"regexp"
	"testing"
	"time"

	"odradek/connect/file/internal/logfile"
)

// groupByPlus makes each line that starts with + continue a record.
func groupByPlus(o *Options) {
	o.GroupTimeout = 20 * time.Second
	o.Grouping = logfile.Grouping{
		Pattern: regexp.MustCompile(`^\+`), Continuation: true, MaxLines: 3, MaxBytes: 1 << 20}
}

func TestMultilineRecords(t *testing.T) {
	for name, script := range map[string]string{
		"next record":     "add a +b|2|; expect 1|+a|+b; wait; expect 2",
		"timeout":         "wait; expect 1|+a; add a +b|; wait; expect +b",
		"backpressure":    "wait; add a +b|; read; expect; wait; expect 1|+a|+b",
		"bound":           "add a +b|+c|+d|; expect 1|+a|+b; wait; expect +c|+d; logged splitting",
		"across rotation": "mv a a.1; gzip a.1; add a +b|2|; wait; expect 1|+a|+b 2",
		"late write":      "mv a a.1; add a 2|; expect; add a.1 +b|; wait; expect 1|+a|+b 2",
		"deleted":         "scan; rm a; wait; expect 1|+a",
	} {
		for _, restart := range []bool{false, true} {
			runScript(t, name, "a", "add a 1|+a|; expect;"+script, restart, groupByPlus)
		}
	}
}
