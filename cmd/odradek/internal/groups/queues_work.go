package groups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/records"
	"odradek/netio/wait"
)

const (
	// concurrencyMax is the upper limit of --concurrency, so that a typo cannot start more processes
	// than the machine can run.
	concurrencyMax = 1000
	// emptyPoll is the interval at which --until-empty checks the backlog.
	emptyPoll = 100 * time.Millisecond
)

const workHelp = `Run a command for each job. Exit status 0 accepts the job. Any other result
releases it for a retry, until it reaches the queue's delivery limit. A job can run more than once,
so the command should be idempotent.

The command is run directly, without a shell. It gets the record's value on stdin. A value that is
UTF-8 text ends with a newline, so pass --raw for binary data. It also gets these environment
variables, except for a key or header that would take them beyond 64 KiB:

  ODRADEK_QUEUE, ODRADEK_TOPIC, ODRADEK_PARTITION, ODRADEK_OFFSET
  ODRADEK_DELIVERY_COUNT   1 for the first attempt
  ODRADEK_TIMESTAMP        Unix time in milliseconds
  ODRADEK_KEY              unset if the key is null; ODRADEK_KEY_BASE64 if it is not text
  ODRADEK_HEADER_NAME      each text header; trace-id becomes ODRADEK_HEADER_TRACE_ID

The worker takes a job only when it has a free slot, and renews the lock while the command runs. It
reconnects after a broker failure. Ctrl-C or SIGTERM lets the running jobs finish; a second one
kills and releases them. After --job-timeout, the command's whole process group is killed. If the
command cannot be started, the worker exits.

If the worker is killed, the broker releases its jobs, but their commands keep running. If a broker
fails, its running jobs lose their locks, are reported as unconfirmed, and run again.

With --decode, a value or key that has a schema ID is passed as JSON. A job waits while the registry
is unavailable. A job that cannot be decoded is released, and stops the worker.

With --json, stdout has an event for the start and the end of each job, and the command's stdout
goes to stderr.`

type workOptions struct {
	*connection.Connector
	config     workerConfig
	program    program
	untilEmpty bool
	asJSON     *bool
	decoding   *records.DecodeFlags
	decoder    *records.Decoder // nil without --decode
}

func workCommand(k *connection.Connector) *cobra.Command {
	o := &workOptions{Connector: k}
	command := &cobra.Command{
		Use:   "work QUEUE [flags] -- COMMAND [ARGUMENT...]",
		Short: "Run a command for each job",
		Long:  workHelp,
		Example: cli.Examples(
			"odradek queues work mail --topic jobs --concurrency 8 -- ./send-mail",
			"odradek queues work mail --job-timeout 2m --reject-status 65 -- python3 send.py",
			`odradek queues work mail --until-empty -- sh -c 'echo "$ODRADEK_OFFSET: $(cat)"'`,
		),
		Args: func(command *cobra.Command, args []string) error {
			if command.ArgsLenAtDash() != 1 || len(args) < 2 {
				return cli.Usagef("specify the queue, then -- and the command\nusage: %s", command.UseLine())
			}
			return nil
		},
		RunE: func(command *cobra.Command, args []string) error {
			o.config.Queue, o.program.queue, o.program.line = args[0], args[0], args[1:]
			return o.run(command.Context())
		},
	}
	flags := command.Flags()
	flags.StringSliceVarP(&o.config.Topics, "topic", "t", nil,
		"take jobs from `TOPIC`; may be repeated\n(default: all topics of the queue)")
	flags.IntVar(&o.config.Concurrency, "concurrency", 1, "run up to `N` jobs at a time")
	flags.DurationVar(&o.program.timeout, "job-timeout", 0,
		"kill and retry a job after this `TIME` (default: no limit)")
	flags.IntVar(&o.program.rejectStatus, "reject-status", 0,
		"if the command exits with status `N`, do not retry the job;\nit is dead-lettered or discarded")
	flags.BoolVar(&o.program.raw, "raw", false, "pass the exact bytes, without adding a newline")
	flags.BoolVar(&o.untilEmpty, "until-empty", false, "exit when the backlog is 0")
	o.asJSON = cli.JSONFlag(command)
	o.decoding = records.AddDecodeFlags(command)
	return command
}

func (o *workOptions) run(ctx context.Context) error {
	switch {
	case o.config.Concurrency < 1 || o.config.Concurrency > concurrencyMax:
		return cli.Usagef("--concurrency must be between 1 and %d", concurrencyMax)
	case o.program.timeout < 0:
		return cli.Usagef("--job-timeout must not be negative")
	case o.program.rejectStatus < 0 || o.program.rejectStatus > math.MaxUint8:
		return cli.Usagef("--reject-status must be between 1 and %d", math.MaxUint8)
	}
	err := o.program.check()
	if err == nil {
		o.decoder, err = o.decoding.Open(ctx, o.Connector, true)
	}
	if err != nil {
		return err
	}
	defer o.decoder.Summarize()
	return withQueue(ctx, o.Connector, o.config.Queue, func(c queueClients) error {
		if err := o.selectTopics(ctx, c); err != nil {
			return err
		}
		return o.work(ctx, c)
	})
}

// selectTopics checks --topic against the queue, so that a typo cannot turn the records of another
// topic into jobs.
func (o *workOptions) selectTopics(ctx context.Context, c queueClients) error {
	name := o.config.Queue
	topics, err := c.Topics(ctx, name)
	if err != nil {
		return err
	}
	hint := fmt.Sprintf("add a topic with `odradek queues alter %s --topic TOPIC`", name)
	if len(topics) == 0 {
		return &cli.Error{Message: fmt.Sprintf("queue %s has no topics", name), Hint: hint}
	}
	for _, topic := range o.config.Topics {
		if !slices.Contains(topics, topic) {
			return &cli.Error{Hint: hint, Message: fmt.Sprintf(
				"queue %s takes jobs from %s, not from %q", name, strings.Join(topics, ", "), topic)}
		}
	}
	if len(o.config.Topics) > 0 {
		topics = slices.Compact(slices.Sorted(slices.Values(o.config.Topics)))
	}
	o.config.Topics = topics
	return nil
}

func (o *workOptions) work(interrupt context.Context, c queueClients) error {
	log := newJobLog(o.Console, *o.asJSON)
	o.program.stdout, o.program.stderr = log.jobStdout, log.jobStderr
	fetching, stop := context.WithCancelCause(interrupt)
	jobs, kill := context.WithCancel(context.WithoutCancel(interrupt))
	o.config.Done, o.config.Warn = log.done, log.warn
	o.config.Handle = func(job workerJob) jobOutcome {
		log.started(job)
		outcome := o.handle(fetching, jobs, job)
		if errors.Is(outcome.Err, errCannotRun) {
			stop(outcome.Err) // stop fetching, or every job would fail until its delivery limit
		}
		return outcome
	}
	var watchers sync.WaitGroup // the watchers exit once stop and kill have been called
	watchers.Go(func() {
		select {
		case <-jobs.Done():
		case <-interrupt.Done():
			again, release := signal.NotifyContext(jobs, os.Interrupt, syscall.SIGTERM)
			defer release()
			log.stopping()
			<-again.Done()
			kill()
		}
	})
	if denied := o.readPolicy(fetching, c, log); !denied {
		watchers.Go(func() {
			poll(jobs, watchInterval, func() bool { return o.readPolicy(jobs, c, log) })
		})
	}
	if policy := log.policy.Load(); policy != nil {
		if err := c.CheckDeadLetters(fetching, o.config.Queue, policy.DeadLetterTopic); err != nil {
			log.printf("warning: %v", err)
		}
	}
	if o.untilEmpty {
		watchers.Go(func() { o.reportStall(fetching, c, log) })
		watchers.Go(func() {
			o.awaitEmpty(fetching, c)
			stop(nil)
		})
	}
	log.printf("queue %s: taking jobs from %s, %d at a time", o.config.Queue,
		strings.Join(o.config.Topics, ", "), o.config.Concurrency)
	err := runWorker(fetching, c.kafka, o.config)
	err = cmp.Or(err, jobs.Err())
	stop(nil)
	kill()
	watchers.Wait()
	log.summarize()
	if cause := context.Cause(fetching); errors.Is(cause, errCannotRun) {
		return cause
	}
	if o.untilEmpty {
		return cmp.Or(err, interrupt.Err())
	}
	return err
}

// handle decodes a job and runs the command. The job stays locked while the registry is
// unavailable, so that an outage does not use up its deliveries.
func (o *workOptions) handle(fetching, jobs context.Context, job workerJob) jobOutcome {
	if o.decoder != nil {
		var err error
		if job.Record, _, err = o.decoder.Record(fetching, job.Record); err != nil {
			// The cause can be the wrong registry, in which case every job would fail.
			return jobOutcome{Status: kgo.AckRelease, Err: fmt.Errorf("%w: %w", errCannotRun, err)}
		}
	}
	return o.program.run(jobs, job)
}

// awaitEmpty returns when the backlog is 0 or ctx is done. It ignores errors, because the worker
// already reports outages.
func (o *workOptions) awaitEmpty(ctx context.Context, c queueClients) {
	wait.Until(ctx, emptyPoll, func() bool {
		empty, err := c.IsEmpty(ctx, o.config.Queue, o.config.Topics)
		return err == nil && empty
	})
}
