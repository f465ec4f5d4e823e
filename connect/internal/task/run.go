package task

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"odradek/client/gateway"
	"odradek/netio/wait"
)

const (
	// waitMax is how long a loop waits before it checks for a stop request or a rebalance.
	waitMax = 100 * time.Millisecond
	// A cluster error is retried for clusterRetryTimeout before it shows as a failed task.
	clusterRetryTimeout = 30 * time.Second
	clusterBackoffMax   = time.Second
	clusterBackoffMin   = 20 * time.Millisecond
	connectorBackoffMin = 300 * time.Millisecond
	// healthyAfter is how long a session must last to reset the failure counts without a commit.
	healthyAfter = 10 * time.Minute
)

// runner is the state of a task that outlives its sessions.
type runner struct {
	Config
	gateway   gateway.Gateway
	health    *health
	suspended suspensions
	// Consecutive failures since the last commit.
	clusterFailures, connectorFailures failures
	// aliveAt is when the running call began, or last used Task.KeepAlive.
	aliveAt         time.Time
	loggedRejection bool
}

// connectorError is a failure of a source or sink, to which errors.retry.timeout applies.
type connectorError struct{ error }

func (e connectorError) Unwrap() error { return e.error }

// recordError is a failure caused by a record, which no retry would fix.
type recordError struct{ error }

func (e recordError) Unwrap() error { return e.error }

// Run runs a task until it fails, or returns nil when the gateway or the owner stops it.
func Run(g gateway.Gateway, c Config) error {
	c.setDefaults()
	r := &runner{Config: c, gateway: g}
	r.health = newHealth(&r.Config)
	r.suspended = suspensions{runner: r, parts: map[string]*suspension{}}
	session := (&sourceRunner{r, map[string]error{}, map[string]*suspension{}}).run
	if c.Spec.Plugin.OpenSource == nil {
		m := newMembership(r)
		defer m.leave()
		session = (&sinkRunner{runner: r, group: m}).run
	}
	for {
		began := g.Now()
		err := session()
		if err == nil || g.Now().Sub(began) > healthyAfter {
			r.recovered()
		}
		if err != nil {
			err = r.backOff(err)
		}
		if errors.Is(err, gateway.ErrStopped) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

// backOff waits and returns nil if err should be retried. Otherwise it returns the error that ends
// the task.
func (r *runner) backOff(err error) error {
	var delay time.Duration
	var retry bool
	switch now, settings := r.gateway.Now(), r.Spec.Common; {
	case errors.As(err, new(recordError)) || isHalt(err) || delayOf(err) > 0:
	case errors.As(err, new(connectorError)):
		delay, retry = r.connectorFailures.next(now, settings.Duration("errors.retry.timeout"),
			connectorBackoffMin, settings.Duration("errors.retry.delay.max.ms"))
	case gateway.Retriable(err):
		delay, retry = r.clusterFailures.next(
			now, clusterRetryTimeout, clusterBackoffMin, clusterBackoffMax)
	}
	if !retry {
		return err
	}
	r.Task.ReportRetry()
	r.Task.Logger.Warn("task will retry from its committed offsets", "error", err, "delay", delay)
	return r.gateway.Sleep(delay)
}

func (r *runner) recovered() { r.clusterFailures, r.connectorFailures = failures{}, failures{} }

func (r *runner) stopping() bool { return r.gateway.Sleep(0) != nil }

// failures is a run of consecutive failures.
type failures struct {
	since time.Time
	count int
}

// next counts a failure and returns its exponential backoff. A negative timeout never expires.
func (f *failures) next(now time.Time, timeout, first, limit time.Duration) (
	delay time.Duration, retry bool,
) {
	if f.count++; f.count == 1 {
		f.since = now
	}
	delay = max(wait.Backoff(f.count, first, limit), time.Millisecond)
	if timeout < 0 {
		return delay, true
	}
	remaining := timeout - now.Sub(f.since)
	return min(delay, remaining), remaining > 0
}

// call runs call on t and waits up to callTimeout for it. It runs check periodically, and abandons
// the call if check fails. After an error the call may still be running, so the caller must not
// touch the data that it uses.
func (r *runner) call(t Thread, what string, call Call, check func() error) error {
	timeout := r.callTimeout()
	r.aliveAt = r.gateway.Now()
	t.Start(call)
	for {
		if done, err := t.Wait(waitMax); err != nil {
			return connectorError{err}
		} else if done {
			return nil
		}
		if err := check(); err != nil {
			return err
		}
		if r.gateway.Now().Sub(r.aliveAt) > timeout {
			return connectorError{fmt.Errorf("%s took more than %v; check the system that the "+
				"connector uses", what, timeout)}
		}
	}
}

// callTimeout bounds every call of a connector but Poll.
func (r *runner) callTimeout() time.Duration {
	if r.Spec.Plugin.OpenSource != nil {
		return 5 * time.Minute
	}
	return r.Spec.Common.Duration("consumer.override.max.poll.interval.ms")
}

// stopTimeout is the time allowed for a sink's last flush and, separately, for closing a source or
// sink.
func (r *runner) stopTimeout() time.Duration { return r.SessionTimeout / 2 }

func (r *runner) stopThread(t Thread, last Call) {
	if err := t.Stop(last, r.stopTimeout()); err != nil {
		r.Task.Logger.Warn("connector did not close cleanly", "error", err)
	}
	r.health.endSession()
}

func (r *runner) newProducer(transactionalID string) (gateway.Producer, error) {
	return r.gateway.NewProducer(gateway.ProducerConfig{
		TransactionalID: transactionalID, Timeout: r.TransactionTimeout, BufferBytes: sendBufferBytes})
}

// offsetsRemedy is the advice for a halt that only a change of offsets ends.
func (r *runner) offsetsRemedy() string {
	return fmt.Sprintf("stop the connector, choose where it continues with `odradek connect offsets "+
		"alter %s FILE` or start over with `odradek connect offsets reset %[1]s`, and start it again",
		r.selector())
}

// offsetsCommands returns the steps that apply a command of `connect offsets` to the connector.
func (r *runner) offsetsCommands(verb string, arguments ...string) string {
	words := append([]string{"odradek connect offsets", verb, r.selector()}, arguments...)
	command := strings.Join(words, " ")
	if r.Run != "" {
		return "run `" + command + "` while the connector is not running, and start it again"
	}
	return fmt.Sprintf("run `odradek connect stop %s`, `%s` and `odradek connect resume %[1]s`",
		r.Task.Connector, command)
}

func (r *runner) selector() string { return cmp.Or(r.Run, r.Task.Connector) }
