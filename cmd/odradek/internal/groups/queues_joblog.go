package groups

import (
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin/queue"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/base/units"
)

// jobLog reports the events of a worker. It is safe for concurrent use.
type jobLog struct {
	asJSON bool
	// jobStdout and jobStderr receive the output of the commands that process jobs.
	jobStdout, jobStderr io.Writer
	stdout, stderr       io.Writer

	// policy is nil while the queue's configs cannot be read.
	policy atomic.Pointer[queue.FailurePolicy]

	running, unconfirmed atomic.Int64
	// confirmed counts acknowledgements by status.
	confirmed [kgo.AckReject + 1]atomic.Int64
}

// jobEvent is a line of `queues work --json`.
type jobEvent struct {
	// Event is start, accept, release or reject.
	Event         string    `json:"event"`
	Time          time.Time `json:"time"`
	Topic         string    `json:"topic"`
	Partition     int32     `json:"partition"`
	Offset        int64     `json:"offset"`
	DeliveryCount int16     `json:"deliveryCount"`
	// Requested is when the worker sent the fetch that acquired the job.
	Requested time.Time `json:"requested"`
	Error     string    `json:"error,omitempty"`
	// AckError is set if the broker did not confirm the acknowledgement.
	AckError string `json:"ackError,omitempty"`
}

func newJobLog(c *cli.Console, asJSON bool) *jobLog {
	mutex := new(sync.Mutex)
	share := func(out io.Writer) io.Writer {
		if _, isFile := out.(*os.File); isFile {
			return out // unwrapped, so that job commands inherit the descriptor
		}
		return lockedWriter{mutex, out}
	}
	l := &jobLog{asJSON: asJSON, stdout: share(c.Out), stderr: share(c.Err),
		jobStdout: share(c.Out), jobStderr: share(c.RawErr())}
	if asJSON {
		l.jobStdout = l.jobStderr
	}
	return l
}

func (l *jobLog) printf(format string, args ...any) { fmt.Fprintf(l.stderr, format+"\n", args...) }

func (l *jobLog) warn(err error) { l.printf("odradek: %s; retrying", clierr.Message(err)) }

func (l *jobLog) started(job workerJob) {
	l.running.Add(1)
	l.emit(job, jobEvent{Event: "start"})
}

func (l *jobLog) done(job workerJob, outcome jobOutcome, ackErr error) {
	l.running.Add(-1)
	event := jobEvent{Event: outcome.Status.String()}
	name := fmt.Sprintf("%s partition %d offset %d, delivery %d",
		job.Record.Topic, job.Record.Partition, job.Record.Offset, job.Delivery)
	if outcome.Err != nil {
		event.Error = outcome.Err.Error()
		text := event.Error
		if consequence := l.disposition(job, outcome); consequence != "" && ackErr == nil {
			text += "; " + consequence
		}
		l.printf("%s: %s", name, text)
	}
	if ackErr != nil {
		l.unconfirmed.Add(1)
		event.AckError = clierr.Message(ackErr)
		l.printf("%s: the %s was not confirmed, so the job may run again: %s",
			name, outcome.Status, event.AckError)
	} else {
		l.confirmed[outcome.Status].Add(1)
	}
	l.emit(job, event)
}

// disposition describes what happens to a failed job. It returns "" if the job may be retried or
// the failure policy is unknown.
func (l *jobLog) disposition(job workerJob, outcome jobOutcome) string {
	policy := l.policy.Load()
	if policy == nil {
		return ""
	}
	consequence := "the job is discarded"
	if policy.DeadLetterTopic != "" {
		consequence = "the job is dead-lettered to " + policy.DeadLetterTopic
	}
	switch {
	case outcome.Status == kgo.AckReject:
		return consequence
	case policy.MaxDeliveries > 0 && int(job.Delivery) >= policy.MaxDeliveries:
		return "no deliveries remain, so " + consequence
	}
	return ""
}

func (l *jobLog) emit(job workerJob, e jobEvent) {
	if !l.asJSON {
		return
	}
	e.Time, e.Requested, e.DeliveryCount = time.Now().UTC(), job.Requested.UTC(), job.Delivery
	e.Topic, e.Partition, e.Offset = job.Record.Topic, job.Record.Partition, job.Record.Offset
	line, _ := cli.EncodeJSON(e) // every field can be encoded
	fmt.Fprintln(l.stdout, line)
}

func (l *jobLog) stopping() {
	if n := l.running.Load(); n > 0 {
		l.printf("waiting for %s; interrupt again to kill", units.Plural(n, "running job"))
	}
}

func (l *jobLog) summarize() {
	l.printf("%d accepted, %d released, %d rejected, %d unconfirmed",
		l.confirmed[kgo.AckAccept].Load(), l.confirmed[kgo.AckRelease].Load(),
		l.confirmed[kgo.AckReject].Load(), l.unconfirmed.Load())
}

type lockedWriter struct {
	mutex *sync.Mutex
	out   io.Writer
}

// Write implements io.Writer.
func (w lockedWriter) Write(p []byte) (int, error) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	return w.out.Write(p)
}
