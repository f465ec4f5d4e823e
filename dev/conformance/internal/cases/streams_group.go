package cases

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/dev/conformance/internal/server"
	"odradek/dev/conformance/internal/suite"
	"odradek/dev/conformance/internal/tools"
	"odradek/netio/wait"
)

const (
	streamsGroupID = "word-count"
	// streamsGroupTasks is the number of active tasks: one reads the lines, and one per partition
	// counts the words.
	streamsGroupTasks = 1 + countPartitions

	streamsGroupProperties = `application.id=` + streamsGroupID + `
group.protocol=streams
processing.guarantee=exactly_once_v2
state.dir={dir}/state
commit.interval.ms=500
enable.metrics.push=false
`
)

// streamsGroupRun is a word count by two Kafka Streams instances in a streams group.
type streamsGroupRun struct {
	// Suite is a copy of the caller's suite, changed to use this run's own broker.
	suite.Suite
	kafka     *kgo.Client
	instances []*application
	checker   *wordChecker
}

// streamsGroupCase returns the case that runs Kafka Streams with the streams protocol (KIP-1071).
// Like runExactlyOnce, it needs javac and a class path with Connect and Streams.
func streamsGroupCase() suite.Case {
	return suite.Case{Name: "streams-group/word-count", NeedsKafka: true,
		Run: func(ctx context.Context, s *suite.Suite) error {
			if !tools.Exists("javac") {
				return errNoJavac
			}
			r := &streamsGroupRun{Suite: *s, checker: newWordChecker(&wordInput{})}
			r.Broker = nil
			defer r.close()
			for _, step := range []func(context.Context) error{r.startBroker, r.startInstances,
				r.failOver, r.administer} {
				if err := step(ctx); err != nil {
					return r.withLogs(err)
				}
			}
			return nil
		}}
}

// startBroker starts a broker with a short session timeout, which a streams client cannot set
// itself.
func (r *streamsGroupRun) startBroker(ctx context.Context) (err error) {
	if r.Dir, err = os.MkdirTemp(r.Dir, "streams-group-"); err != nil {
		return err
	}
	b, err := server.StartCommand(ctx,
		append(server.OdradekCommand(r.Binary), "--group.streams.num.standby.replicas=1",
			"--group.streams.min.session.timeout.ms=6000", "--group.streams.session.timeout.ms=6000",
			"--group.streams.min.heartbeat.interval.ms=500", "--group.streams.heartbeat.interval.ms=500",
			"--group.streams.initial.rebalance.delay.ms=500"), r.Dir)
	if err == nil {
		r.Broker, r.Bootstrap = b, b.Address
	}
	return err
}

func (r *streamsGroupRun) startInstances(ctx context.Context) error {
	lines, linesErr := r.CreateTopic(ctx, 1)
	counts, countsErr := r.CreateTopic(ctx, countPartitions)
	jar, err := buildWordCount(ctx, r.Dir, r.Java.ClassPath)
	if err = errors.Join(linesErr, countsErr, err); err != nil {
		return err
	}
	for _, name := range []string{"first", "second"} {
		a, err := newApplication(name, r.Dir, jar+string(os.PathListSeparator)+r.Java.ClassPath,
			"WordCount", streamsGroupProperties+"bootstrap.servers="+r.Bootstrap,
			lines, counts, fmt.Sprint(countPartitions))
		if err != nil {
			return err
		}
		r.instances = append(r.instances, a)
		if err := a.start(); err != nil {
			return err
		}
	}
	r.kafka, err = kgo.NewClient(kgo.SeedBrokers(r.Bootstrap), kgo.DisableClientMetrics(),
		kgo.DefaultProduceTopic(lines), kgo.ConsumeTopics(counts), kgo.MetadataMinAge(time.Second),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	return err
}

// failOver kills an instance and the broker while input arrives. The other instance must take over
// all tasks, and every count must be written exactly once.
func (r *streamsGroupRun) failOver(ctx context.Context) error {
	withStandbys := streamsGroupSummary{"Stable", 2, streamsGroupTasks, countPartitions}
	if err := r.awaitGroup(ctx, withStandbys); err != nil {
		return err
	}
	if err := r.catchUp(ctx); err != nil {
		return err
	}
	if err := r.tool(ctx, "--describe --members --group "+streamsGroupID, "STANDBY"); err != nil {
		return err
	}
	for range 20 {
		if err := r.feed(ctx, r.checker.input.addRandom()); err != nil {
			return err
		}
		time.Sleep(lineInterval)
	}
	r.instances[0].process.Kill()
	r.Broker.Kill()
	if err := r.Broker.Start(ctx); err != nil {
		return err
	}
	if err := r.awaitGroup(ctx, streamsGroupSummary{"Stable", 1, streamsGroupTasks, 0}); err != nil {
		return err
	}
	return r.catchUp(ctx)
}

// administer stops the application, and then inspects, resets and deletes its group.
func (r *streamsGroupRun) administer(ctx context.Context) error {
	const group = " --group " + streamsGroupID
	if err := r.tool(ctx, "--describe --offsets"+group, "words-repartition"); err != nil {
		return err
	}
	// The restarted broker has requested the description again. Kafka 4.3 lacks the option.
	err := r.tool(ctx, "--describe --topology"+group, "Processor: ")
	if err != nil && !strings.Contains(err.Error(), "topology is not a recognized option") {
		return err
	}
	r.instances[1].process.Kill()
	if err := r.awaitGroup(ctx, streamsGroupSummary{state: "Empty"}); err != nil {
		return err
	}
	return errors.Join(r.tool(ctx, "--list --state", "Empty"),
		r.tool(ctx, "--reset-offsets --all-input-topics --to-earliest --execute"+group, "conformance-"),
		r.tool(ctx, "--delete --delete-all-internal-topics"+group, "was successful"),
		r.awaitGroup(ctx, streamsGroupSummary{}))
}

// tool runs kafka-streams-groups and checks that its output contains want.
func (r *streamsGroupRun) tool(ctx context.Context, arguments, want string) error {
	out, err := tools.Output(ctx, nil, "java", r.Java.ShortRunArguments("streams-groups",
		append(strings.Fields(arguments), "--bootstrap-server", r.Bootstrap))...)
	if err == nil && !strings.Contains(string(out), want) {
		err = fmt.Errorf("kafka-streams-groups %s: want %q in %q", arguments, want, out)
	}
	return err
}

func (r *streamsGroupRun) feed(ctx context.Context, line string) error {
	return errors.Join(r.checker.line(line),
		r.kafka.ProduceSync(ctx, kgo.StringRecord(line)).FirstErr())
}

// catchUp writes a line with every word, and checks the counts up to that line.
func (r *streamsGroupRun) catchUp(ctx context.Context) error {
	err := errors.Join(r.feed(ctx, r.checker.input.addRandom()),
		r.feed(ctx, r.checker.input.addLast()))
	for err == nil && ctx.Err() == nil && r.checker.missing() != nil {
		for _, count := range r.kafka.PollFetches(ctx).Records() {
			if err := r.checker.count(string(count.Key), string(count.Value)); err != nil {
				return err
			}
		}
	}
	return errors.Join(err, r.checker.missing())
}

// streamsGroupSummary holds a streams group's state and its numbers of members and tasks. It is
// zero if the group does not exist.
type streamsGroupSummary struct {
	state                    string
	members, active, standby int
}

func (r *streamsGroupRun) awaitGroup(ctx context.Context, want streamsGroupSummary) error {
	count := func(list []kmsg.TaskIDs) (n int) {
		for _, entry := range list {
			n += len(entry.Partitions)
		}
		return n
	}
	return wait.For(ctx, suite.PollInterval, suite.CaseTimeout, func() error {
		q := &kmsg.StreamsGroupDescribeRequest{Groups: []string{streamsGroupID}}
		response, err := q.RequestWith(ctx, r.kafka.SeedBrokers()[0])
		if err != nil {
			return err
		}
		got := streamsGroupSummary{state: response.Groups[0].State}
		for _, m := range response.Groups[0].Members {
			got.members++
			got.active += count(m.Assignment.ActiveTasks)
			got.standby += count(m.Assignment.StandbyTasks)
		}
		if got != want {
			return fmt.Errorf("the group is %+v, want %+v", got, want)
		}
		return nil
	})
}

// withLogs adds the last lines of each instance's log to an error.
func (r *streamsGroupRun) withLogs(err error) error {
	for _, a := range r.instances {
		if log, readErr := os.ReadFile(a.logFile()); readErr == nil {
			err = fmt.Errorf("%w; %s instance: %s", err, a.name, tools.Excerpt(string(log)))
		}
	}
	return err
}

func (r *streamsGroupRun) close() {
	if r.kafka != nil {
		r.kafka.Close()
	}
	for _, a := range r.instances {
		a.process.Kill()
	}
	if r.Broker != nil {
		r.Broker.Kill()
	}
}
