package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/units"
	"odradek/jepsen/live"
	"odradek/jepsen/process"
	"odradek/netio/wait"
)

const (
	// nodeCount is the default size of a cluster.
	nodeCount = 3
	// pollInterval is the time between await's retries. It limits the precision of measured waits.
	pollInterval = 50 * time.Millisecond
	// attemptTimeout limits one attempt of await, so that it notices a node's exit.
	attemptTimeout = time.Minute
)

// localCluster is a running cluster and an admin client for it.
type localCluster struct {
	run   *clusterRun
	nodes []*live.Process
	stop  func() error
	// profileDir is empty unless the nodes are profiled.
	profileDir string
	client     *kgo.Client
	admin      *kadm.Client
	// idleTopics are the topics that growIdle has created, and idlePartitions is their total partition
	// count.
	idleTopics     []topic
	idlePartitions int
}

// start starts a cluster as configured by the flags that all benchmarks share. It passes arguments
// to each node, followed by the --set overrides, which take precedence.
func (r *clusterRun) start(ctx context.Context, roundTrip time.Duration,
	arguments ...string) (*localCluster, error) {
	arguments = slices.Concat(arguments, r.arguments)
	if r.profileDir != "" {
		arguments = append(arguments, "--profile", r.profileDir)
	}
	c, err := r.startProgram(ctx, r.binary, roundTrip, arguments)
	if c != nil { // set profileDir even after an error, so that close saves the logs
		c.profileDir = r.profileDir
	}
	return c, err
}

// startProgram starts a cluster whose nodes run the given broker program. clusterRun.cleanUp closes
// it.
func (r *clusterRun) startProgram(ctx context.Context, program string, roundTrip time.Duration,
	arguments []string) (_ *localCluster, err error) {
	r.progress("starting %s of %s", units.Plural(int64(r.nodes), "node"), program)
	c := &localCluster{run: r}
	r.started++
	dir := filepath.Join(r.dir, fmt.Sprint("cluster-", r.started))
	if r.withTLS {
		c.nodes, c.stop, err = live.StartTLSCluster(ctx, program, dir, r.nodes, arguments)
	} else {
		c.nodes, c.stop, err = live.StartDistantCluster(ctx, program, dir, r.nodes, arguments, roundTrip)
	}
	if err != nil {
		return nil, err
	}
	if c.client, err = c.newClient(kgo.MetadataMinAge(pollInterval)); err != nil {
		return nil, errors.Join(err, c.stop())
	}
	c.admin = kadm.NewClient(c.client)
	r.clusters = append(r.clusters, c)
	if err := c.eachNode(checkExeced); err != nil {
		return c, err
	}
	return c, c.awaitBrokers(ctx)
}

// checkExeced fails if a node's process has started the broker as a child, whose CPU time and
// signals the benchmark would miss. It kills the child, which would otherwise outlive the run.
func checkExeced(node *live.Process) error {
	children := process.Children(node.PID())
	for _, child := range children {
		_ = syscall.Kill(child, syscall.SIGKILL) // fails if it has exited
	}
	if len(children) > 0 {
		return fmt.Errorf("%s must exec the broker instead of starting it as a child", node.Binary)
	}
	return nil
}

func (c *localCluster) newClient(options ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(append(options, kgo.SeedBrokers(c.addresses()...))...)
}

// addresses returns the addresses of the nodes' client listeners.
func (c *localCluster) addresses() (all []string) {
	for _, node := range c.nodes {
		all = append(all, node.Self.Clients)
	}
	return all
}

// close kills the nodes and deletes their data.
func (c *localCluster) close() error {
	c.client.Close()
	return errors.Join(c.stop(), c.saveLogs(),
		inParallel(len(c.nodes), func(i int) error { return os.RemoveAll(c.nodes[i].Dir) }))
}

// remove closes a cluster before the end of the run.
func (r *clusterRun) remove(c *localCluster) error {
	r.clusters = slices.DeleteFunc(r.clusters, func(other *localCluster) bool { return other == c })
	return c.close()
}

// eachNode calls f for each node until it fails.
func (c *localCluster) eachNode(f func(*live.Process) error) error {
	for _, node := range c.nodes {
		if err := f(node); err != nil {
			return fmt.Errorf("node %d: %w", node.Self.ID, err)
		}
	}
	return nil
}

// exitError returns an error if a node has exited unexpectedly. Each exit is reported only once.
func (c *localCluster) exitError() error { return c.eachNode((*live.Process).Ended) }

// permanentError is an error that await does not retry.
type permanentError struct{ error }

// await retries an operation until it succeeds, a node exits, or --timeout expires.
func (c *localCluster) await(ctx context.Context, operation string,
	try func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, c.run.timeout)
	defer cancel()
	for {
		attempt, cancel := context.WithTimeout(ctx, attemptTimeout)
		err := try(attempt)
		cancel()
		if err == nil {
			return nil
		}
		if exit := c.exitError(); exit != nil {
			return exit
		}
		if _, ok := errors.AsType[permanentError](err); ok {
			return fmt.Errorf("%s: %w", operation, err)
		}
		if !wait.Sleep(ctx, pollInterval) {
			return fmt.Errorf("%s: exceeded --timeout of %v: %v", operation, c.run.timeout, err)
		}
	}
}

// supervise calls work, and cancels it if a node exits or if it takes --timeout longer than length.
// Without that, a client would retry for as long as its context allows.
func (c *localCluster) supervise(ctx context.Context, operation string, length time.Duration,
	work func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, length+c.run.timeout)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- work(ctx) }()
	ticker := time.NewTicker(throughputSampleInterval)
	defer ticker.Stop()
	for {
		select {
		case err := <-done:
			if err != nil {
				return c.stepError(ctx, operation, err)
			}
			return nil
		case <-ticker.C:
			if exit := c.exitError(); exit != nil {
				cancel()
				<-done
				return exit
			}
		}
	}
}

// stepError describes the error of an operation whose context expires after --timeout.
func (c *localCluster) stepError(ctx context.Context, operation string, err error) error {
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return fmt.Errorf("%s: exceeded --timeout of %v", operation, c.run.timeout)
	}
	return fmt.Errorf("%s: %w", operation, err)
}

// awaitBrokers waits until all brokers are unfenced. It sends its own request, because kadm's
// BrokerMetadata returns the client's cached list of brokers, which can be minutes old.
func (c *localCluster) awaitBrokers(ctx context.Context) error {
	return c.await(ctx, "wait for the brokers", func(ctx context.Context) error {
		request := kmsg.NewPtrMetadataRequest()
		request.Topics = []kmsg.MetadataRequestTopic{} // nil would list every topic
		metadata, err := request.RequestWith(ctx, c.client)
		if err == nil && len(metadata.Brokers) < c.run.nodes {
			return fmt.Errorf("%d of %d brokers are available", len(metadata.Brokers), c.run.nodes)
		}
		return err
	})
}
