package live

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"odradek/jepsen/process"
)

// jobScript processes a job. On success it appends the job to the ledger, whose path is $0.
const jobScript = `read -r kind number
case $kind in
poison) exit 1 ;;
invalid) exit 65 ;;
flaky) [ "$ODRADEK_DELIVERY_COUNT" -gt 1 ] || exit 1 ;;
slow) sleep 0.3 ;;
long) sleep 3 ;;
esac
echo "$ODRADEK_PARTITION $ODRADEK_OFFSET $kind $number" >>"$0"`

const ledgerFile = "succeeded.txt"

// jobValue returns the value of the nth job, which determines what jobScript does.
func jobValue(n int) []byte {
	kind := "plain"
	switch {
	case n%199 == 0:
		kind = "long"
	case n%47 == 0:
		kind = "invalid"
	case n%31 == 0:
		kind = "poison"
	case n%11 == 0:
		kind = "flaky"
	case n%7 == 0:
		kind = "slow"
	}
	return fmt.Appendf(nil, "%s %d", kind, n)
}

func alwaysFails(value string) bool {
	return strings.HasPrefix(value, "poison ") || strings.HasPrefix(value, "invalid ")
}

// startWorker adds a worker and waits until it has connected. A connected worker must survive any
// broker failure.
func (r *queueRun) startWorker(ctx context.Context) error {
	name := fmt.Sprint("worker-", 1+len(r.workers)+r.result.WorkerKills)
	base := filepath.Join(r.Dir, name)
	events, err := os.Create(base + ".json")
	if err != nil {
		return err
	}
	defer events.Close()
	command := r.command(context.WithoutCancel(ctx), "work", "--json", "--concurrency", "8",
		"--reject-status", "65", "--", "sh", "-c", jobScript, filepath.Join(r.Dir, ledgerFile))
	command.Stdout = events
	if err := os.WriteFile(base+".log", nil, 0o666); err != nil { // an earlier run may have left one
		return err
	}
	w, err := process.Start(command, process.Options{Name: name, LogPath: base + ".log"})
	if err != nil {
		return err
	}
	r.workers = append(r.workers, w)
	return until(ctx, "a worker has started", func(context.Context) bool { return w.Log() != "" })
}
