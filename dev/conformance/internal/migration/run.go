package migration

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/conformance/internal/server"
	"odradek/jepsen/live"
	"odradek/netio/wait"
)

const (
	// stepTimeout limits each wait. It exceeds replica.lag.time.max.ms and the record lock duration of
	// share groups.
	stepTimeout  = time.Minute
	pollInterval = 100 * time.Millisecond
)

// Options configures Run.
type Options struct {
	// Binary is the path of odradek, and ClassPath the class path of Apache Kafka.
	Binary, ClassPath string
	// Only selects cases by name.
	Only *regexp.Regexp
	// Keep, if set, is the directory in which data and logs are kept. Otherwise they are kept only
	// after a failure.
	Keep string
	// Rounds is the number of rounds of the kill case.
	Rounds int
	// Out receives a line for each step.
	Out io.Writer
}

// Run runs the selected cases, and stops at the first failure.
func Run(ctx context.Context, o Options) error {
	if o.ClassPath == "" {
		return errors.New("the cases need Apache Kafka: set -kafka-classpath or $KAFKA_CLASSPATH")
	}
	err := fmt.Errorf("no case ran: check the pattern %q", o.Only)
	for _, c := range cases() {
		if o.Only.MatchString(c.name) {
			if err = (&run{Options: o, testCase: c}).inNewDirectory(ctx); err != nil {
				break
			}
		}
	}
	return err
}

// run is the state of a running case.
type run struct {
	Options
	testCase
	dir     string
	nodes   []*node
	traffic live.Traffic
	realm   *server.Realm // nil without Kerberos
	// client authenticates as the same user as the clients that generate the traffic.
	client *kgo.Client
	// features holds the levels that Kafka finalized when it created the cluster.
	features map[string]int16
	// routes holds the combinations of broker and controller program for which admin requests have
	// succeeded.
	routes map[route]bool
	// active is the active controller at the end of the last step.
	active *node
	// topics counts the topics that admin checks have created.
	topics int
	// snapshots counts Odradek's snapshots that Kafka has loaded.
	snapshots int
	// serverErrors counts the UNKNOWN_SERVER_ERROR responses to transactional clients.
	serverErrors atomic.Int64
}

func (r *run) inNewDirectory(ctx context.Context) (err error) {
	if r.Keep != "" {
		if err := os.MkdirAll(r.Keep, 0o755); err != nil {
			return err
		}
	}
	if r.dir, err = os.MkdirTemp(r.Keep, "migration-"+r.name+"-"); err != nil {
		return err
	}
	if err := errors.Join(r.execute(ctx), r.close()); err != nil {
		return fmt.Errorf("%s: %w\ndata and logs are in %s", r.name, err, r.dir)
	}
	if r.Keep != "" {
		return nil
	}
	return os.RemoveAll(r.dir)
}

func (r *run) execute(ctx context.Context) error {
	r.report("starting Kafka in %s", r.dir)
	if err := r.startKafka(ctx); err != nil {
		return err
	}
	if err := r.startTraffic(ctx); err != nil {
		return err
	}
	if err := r.steps(r, ctx); err != nil {
		return err
	}
	return r.watch(ctx, "check the history", func(ctx context.Context) error {
		summary, err := r.traffic.Check(ctx)
		if err == nil {
			r.report("passed: %s", summary)
		}
		return err
	})
}

func (r *run) startTraffic(ctx context.Context) (err error) {
	if r.hasACLs() {
		if err := r.retry(ctx, "create the ACLs", r.createACLs); err != nil {
			return err
		}
	}
	if r.client, err = r.newClient(application); err != nil {
		return err
	}
	if r.features, err = featureLevels(ctx, r.client); err != nil {
		return err
	}
	r.routes = map[route]bool{}
	r.traffic.Bootstrap, r.traffic.IsExpected = r.bootstrap(), r.isEndTxnRace
	r.traffic.ConsumerProtocol = r.features["group.version"] > 0
	r.traffic.ShareGroup = r.features["share.version"] > 0
	r.traffic.DeadLetters = r.features["share.version"] > 1
	if err := r.watch(ctx, "start the clients", r.traffic.Start); err != nil {
		return err
	}
	return r.step(ctx, fmt.Sprint("Kafka with ", r.features))
}

func (r *run) close() (err error) {
	for _, n := range r.nodes {
		err = errors.Join(err, n.Close())
	}
	r.traffic.Close()
	if r.client != nil {
		r.client.Close()
	}
	if r.realm != nil {
		err = errors.Join(err, r.realm.Close())
	}
	return err
}

// watch calls the function do with a timeout, and fails at once if a node exits. The function must
// not start or stop nodes.
func (r *run) watch(ctx context.Context, what string, do func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	done := make(chan error)
	go func() { done <- do(ctx) }() // watch always receives from done before it returns
	for {
		for _, n := range r.nodes {
			if err := n.Ended(); err != nil {
				cancel()
				<-done
				return fmt.Errorf("%s: %v: %w", what, n, err)
			}
		}
		select {
		case err := <-done:
			if err != nil {
				return fmt.Errorf("%s: %w", what, err)
			}
			return nil
		case <-time.After(pollInterval):
		}
	}
}

// permanent marks an error that retry returns at once.
type permanent struct{ error }

// Unwrap returns the marked error.
func (p permanent) Unwrap() error { return p.error }

// retry is like watch, but calls the function do repeatedly until it succeeds or returns a
// permanent error.
func (r *run) retry(ctx context.Context, what string, do func(context.Context) error) error {
	return r.watch(ctx, what, func(ctx context.Context) error {
		return wait.Retry(ctx, pollInterval, stepTimeout,
			func(err error) bool { return !errors.As(err, new(permanent)) },
			func() error { return do(ctx) })
	})
}

// report prints a line with the time of day, so that it can be matched with the nodes' logs.
func (r *run) report(format string, args ...any) {
	fmt.Fprintf(r.Out, "%s %s: %s\n", time.Now().Format(time.TimeOnly), r.name,
		fmt.Sprintf(format, args...))
}

func (r *run) path(name string) string { return filepath.Join(r.dir, name) }

func (r *run) write(name, text string) error {
	return os.WriteFile(r.path(name), []byte(text), 0o600)
}
