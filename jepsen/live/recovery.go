package live

import (
	"fmt"
	"os"
	"regexp"
	"time"
)

// Recovery is the breakdown of startup time that the broker logs.
type Recovery struct {
	// JournalBytes is the size of the replayed journal, as formatted by the broker.
	JournalBytes string
	// Replay and Logs are the times spent replaying the journal and recovering the logs. Opening is
	// the remaining time until the node was ready; see broker.Report.
	Replay, Logs, Opening time.Duration
}

// String returns a one-line summary.
func (r Recovery) String() string {
	return fmt.Sprintf("%s of journal replayed in %v, logs recovered in %v, opened in %v",
		r.JournalBytes, r.Replay, r.Logs, r.Opening)
}

// recoveryLine matches the log line with the breakdown.
var recoveryLine = regexp.MustCompile(`journal: (\S+ \S+) of .* replayed in (\S+), ` +
	`.* recovered in (\S+), opened in (\S+)\n`)

// recoveryLineTimeout is how long after its first response the broker may take to log that line.
const recoveryLineTimeout = 10 * time.Second

// Recovery returns the startup breakdown of the running broker.
func (p *Process) Recovery() (r Recovery, err error) {
	for began := time.Now(); time.Since(began) < recoveryLineTimeout; time.Sleep(readyPoll) {
		var text []byte
		if text, err = os.ReadFile(p.logPath()); err != nil {
			return r, err
		}
		if r, err = parseRecovery(text[min(p.logStart, int64(len(text))):]); err == nil {
			return r, nil
		}
	}
	return r, err
}

func parseRecovery(text []byte) (r Recovery, err error) {
	found := recoveryLine.FindSubmatch(text)
	if found == nil {
		return r, fmt.Errorf("the broker's log has no line with recovery times: %q", text)
	}
	r.JournalBytes = string(found[1])
	for i, part := range []*time.Duration{&r.Replay, &r.Logs, &r.Opening} {
		if *part, err = time.ParseDuration(string(found[i+2])); err != nil {
			return r, err
		}
	}
	return r, nil
}
