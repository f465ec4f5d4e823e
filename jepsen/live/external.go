package live

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/metadata/config"
	"odradek/jepsen/process"
	"odradek/jepsen/testserver"
)

// This file runs the brokers of Kill.External. A foreign broker is one that is not Odradek. It may
// report stale high watermarks, return any retriable error, and end a transaction with any error.
// It must still keep every record that was acknowledged with acks=all. Its load is lighter, so
// compare recovery times with `jepsen failover` instead.
//
// Each node of a Kafka distribution is a combined KRaft node, to which JAVA_HOME and
// KAFKA_HEAP_OPTS apply. Only Kafka 4.3.0 has been tested. It passes short runs: two rounds on one
// node with groups and transactions, and five rounds on three nodes with network partitions.

const (
	// externalStartTimeout allows for several JVMs on a busy machine.
	externalStartTimeout = 5 * time.Minute
	// A foreign broker may need many seconds of CPU time to start, so clients send and retry less
	// often, and wait longer.
	foreignPace    = 50 * time.Millisecond
	foreignBackoff = 100 * time.Millisecond
	foreignTimeout = 3 * time.Second
)

// foreignOptions override clientOptions. Apache Kafka may not know a topic just after a restart.
func foreignOptions() []kgo.Opt {
	return []kgo.Opt{
		kgo.AlwaysRetryEOF(),
		kgo.UnknownTopicRetries(-1),
		kgo.MetadataMinAge(foreignBackoff),
		kgo.RetryBackoffFn(func(int) time.Duration { return foreignBackoff }),
		kgo.RequestTimeoutOverhead(foreignTimeout),
		kgo.ProduceRequestTimeout(foreignTimeout),
	}
}

// configureExternal adapts the processes to Binary, before their first start.
func (r *killRun) configureExternal() error {
	distribution, err := testserver.FindKafka(r.Binary)
	if err != nil {
		return err
	}
	if distribution != nil && r.UpgradeFrom != "" {
		return errForeignUpgrade
	}
	for _, p := range r.cluster.processes {
		p.external = true
		p.distribution = distribution
		p.StartTimeout = externalStartTimeout
		if p.Dir, err = filepath.Abs(p.Dir); err != nil {
			return err
		}
	}
	return nil
}

var errForeignUpgrade = errors.New("a rolling upgrade requires two Odradek builds")

// format prepares the storage of a node from a Kafka distribution.
func (p *Process) format(ctx context.Context) error {
	if p.distribution == nil {
		return nil
	}
	if err := p.prepare(); err != nil {
		return err
	}
	command, err := p.distribution.Format(p.Dir, p.kafkaArguments())
	if err != nil {
		return err
	}
	tool, err := process.StartLoggedChild(command, p.options())
	if err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, p.StartTimeout)
	defer cancel()
	defer context.AfterFunc(limited, tool.Kill)()
	<-tool.Done()
	if !tool.State().Success() {
		return fmt.Errorf("format the storage of %s: %v; its log ends with: %s", p.name(),
			tool.State(), p.OutputTail())
	}
	return nil
}

// kafkaArguments replicates all topics as far as the cluster allows. Timeouts keep their defaults.
func (p *Process) kafkaArguments() []string {
	voters := p.Cluster
	if len(voters) == 0 {
		voters = []Member{p.Self}
	}
	replicas := min(len(voters), 3)
	majority := replicas/2 + 1
	return slices.Concat(p.Self.Arguments(voters...), []string{
		"--process.roles", "broker,controller",
		"--log.dirs", p.DataDir(),
		"--default.replication.factor", fmt.Sprint(replicas),
		"--offsets.topic.replication.factor", fmt.Sprint(replicas),
		"--transaction.state.log.replication.factor", fmt.Sprint(replicas),
		"--min.insync.replicas", fmt.Sprint(majority),
		"--transaction.state.log.min.isr", fmt.Sprint(majority),
	}, p.Settings)
}

// launchExternal starts a command so that faults also reach its descendants.
func (p *Process) launchExternal(command *exec.Cmd) (err error) {
	if p.session != nil && ping(p.Self.Clients) == nil {
		return fmt.Errorf("%s still responds on %s after it was killed, and must be stopped by hand: "+
			"signals do not reach a daemon or a container; test those with `odradek jepsen record`",
			p.name(), p.Self.Clients)
	}
	if p.distribution != nil {
		command = p.distribution.Server(p.Dir)
	}
	if p.session, err = process.StartLoggedChild(command, p.options()); err != nil {
		return err
	}
	p.child = p.session.Leader()
	return nil
}

// stopExternal shuts a broker down. A wrapper may die of the signal, and so does a JVM after
// a clean shutdown.
func (p *Process) stopExternal(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, p.StartTimeout)
	defer cancel()
	p.session.Terminate()
	select {
	case <-p.session.Done():
		p.child = nil
	case <-ctx.Done():
		return waitError(ctx, p.name()+" has shut down")
	}
	if code := p.session.State().ExitCode(); code > 0 && code != 128+int(syscall.SIGTERM) {
		return fmt.Errorf("%s did not shut down cleanly (exit status %d); its log ends with: %s",
			p.name(), code, p.OutputTail())
	}
	return nil
}

// identify finds out whether the running brokers are foreign, and then applies only Kafka's
// guarantees.
func (r *killRun) identify(ctx context.Context) error {
	known, err := r.knownSettings(ctx)
	if err != nil {
		return fmt.Errorf("describe the settings of broker-1: %w", err)
	}
	if known[config.FlushPolicy] {
		return nil
	}
	if r.UpgradeFrom != "" {
		return errForeignUpgrade
	}
	for pair := range slices.Chunk(r.Settings, 2) {
		if name := strings.TrimPrefix(pair[0], "--"); !known[name] {
			return fmt.Errorf("%s does not know the setting %s, and would ignore it", r.Binary, name)
		}
	}
	r.cluster.foreign = true
	r.recorder.foreign = true
	r.cluster.pace = foreignPace
	r.recorder.history.Rules.StaleFetch = true // see reader.record
	return nil
}

// knownSettings returns the settings of the first broker. Apache Kafka also lists the names in its
// file that it does not know, but without a type.
func (r *killRun) knownSettings(ctx context.Context) (map[string]bool, error) {
	client, err := kgo.NewClient(clientOptions(r.cluster.bootstrap(), foreignOptions()...)...)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Resources = []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: "1"}}
	known := map[string]bool{}
	return known, retryRequest(ctx, func() error {
		response, err := request.RequestWith(ctx, client)
		if err != nil {
			return err
		}
		for _, resource := range response.Resources {
			if err := kerr.ErrorForCode(resource.ErrorCode); err != nil {
				return err
			}
			for _, c := range resource.Configs {
				known[c.Name] = c.ConfigType != 0 || response.Version < 3
			}
		}
		return nil
	})
}

// awaitLoad waits until foreign brokers acknowledge records. They may take longer for that than a
// round lasts, and a fault without traffic tests little.
func (r *killRun) awaitLoad(ctx context.Context) error {
	if !r.cluster.foreign {
		return nil
	}
	before, _ := r.recorder.counts()
	return until(ctx, "records are acknowledged", func(context.Context) bool {
		now, _ := r.recorder.counts()
		return now > before+r.Producers*burstRecordsMax
	})
}

// recovery returns the startup breakdown of a broker. A foreign broker logs none, and a wrapper may
// send the log elsewhere.
func (r *killRun) recovery(p *Process) (Recovery, error) {
	if r.cluster.foreign || r.lacksRecovery {
		return Recovery{}, nil
	}
	recovery, err := p.Recovery()
	if err != nil && r.External {
		r.lacksRecovery = true
		return Recovery{}, nil
	}
	return recovery, err
}
