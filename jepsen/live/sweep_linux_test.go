package live

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/lab/player/clients/ledger"
	"odradek/lab/sweep"
)

var (
	sweepRuns = flag.Int("sweep-runs", 0,
		"how often TestSweepAgainstProcesses runs each combination with real processes")
	sweepBinary = flag.String("sweep-binary", "",
		"the odradek binary for TestSweepAgainstProcesses (default: build one)")
)

// These are the steps of sweepScenario. TestSweepMatchesItsScenario keeps them equal.
const (
	sweepScenario       = "../../examples/scenarios/failover.scenario"
	sweepTopic          = "orders"
	sweepRate           = 20
	sweepLength         = 12 * time.Second
	sweepFaultAt        = 2 * time.Second
	sweepOutage         = 5 * time.Second
	sweepRequestTimeout = 3 * time.Second
	// sweepBackoff is the default of a scenario's producer.
	sweepBackoff = 100 * time.Millisecond
)

func TestSweepMatchesItsScenario(t *testing.T) {
	text, err := os.ReadFile(sweepScenario)
	suite.NoError(t, err)
	for _, part := range []string{
		fmt.Sprintf("param outage=%v\n", sweepOutage),
		fmt.Sprintf("request-timeout=%v linger=0\n", sweepRequestTimeout),
		fmt.Sprintf("rate=%d for=%v\nwait %v\nisolate leader", sweepRate, sweepLength, sweepFaultAt),
	} {
		if !strings.Contains(string(text), part) {
			t.Errorf("%s lacks %q", sweepScenario, part)
		}
	}
}

// TestSweepAgainstProcesses prints the example sweep of docs/lab/experiments.md next to the same
// experiment with broker processes and franz-go. Both use the same code for measures and
// statistics. Times depend on the machine, so it requires only that both agree on what loses data.
//
// Five runs of each combination take about 9 minutes. Some differences are expected:
//
//   - The simulator loses more records, because its old leader reaches the controller later. A
//     relay accepts a connection during the isolation, but a simulated attempt is retried later.
//   - Real medians are up to 2 ms higher, because the simulator has no CPU time and no relays.
//   - With acks=1, the real p99 is higher. It is the third slowest record, so one delay decides it.
//   - Real stalls are longer, probably because franz-go may request metadata from the isolated
//     broker, which the simulated producer avoids.
//
// With 50 simulated and 5 real runs on an idle AMD EPYC, both lost records only with acks=1, and
// stalled only with acks=all. The simulator lost 4% to 9% more records. With acks=1, the real p99
// was 2 to 134 ms higher. Real stalls were 2% to 40% longer.
func TestSweepAgainstProcesses(t *testing.T) {
	if *sweepRuns == 0 {
		t.Skip("needs -sweep-runs")
	}
	binary := *sweepBinary
	if binary == "" {
		var err error
		binary, err = brokerBinary()
		suite.NoError(t, err)
	}
	simulated := simulateSweep(t)
	both := sweep.Report{Result: &sweep.Result{Design: simulated.Design}}
	both.Factors = append(both.Factors, sweep.Factor{Name: "on"})
	for _, m := range sweep.Measures() {
		if m.Main {
			both.Measures = append(both.Measures, m)
		}
	}
	for _, cell := range simulated.Cells {
		measured := measureCell(t, binary, cell.Values[0], cell.Values[1])
		cell.Values = append(cell.Values, "simulator")
		both.Cells = append(both.Cells, cell, measured)
		for _, m := range both.Measures {
			if m.Name == "lost" && (cell.Estimate(m).Max > 0) != (measured.Estimate(m).Max > 0) {
				t.Errorf("%v: only one of the two experiments loses records", cell.Values[:2])
			}
		}
	}
	fmt.Println(both.Table())
}

func simulateSweep(t *testing.T) *sweep.Result {
	text, err := os.ReadFile(sweepScenario)
	suite.NoError(t, err)
	plan, err := sweep.NewPlan(sweep.Design{
		Name: sweepScenario,
		Text: string(text),
		Factors: []sweep.Factor{
			{Name: "acks", Values: []string{"1", "all"}},
			{Name: "latency", Values: []string{"0", "10ms", "40ms"}},
		},
		FirstSeed: 1,
		LastSeed:  50,
	})
	suite.NoError(t, err)
	result := plan.Run(t.Context(), runtime.GOMAXPROCS(0), func(sweep.Progress) {})
	if failed := result.Count(sweep.Failed); failed > 0 {
		t.Fatalf("%d simulated runs failed", failed)
	}
	return result
}

// measureCell uses a new cluster for each run, so that the runs are independent.
func measureCell(t *testing.T, binary, acks, latency string) sweep.Cell {
	oneWay, err := time.ParseDuration(latency)
	suite.NoError(t, err)
	cell := sweep.Cell{Values: []string{acks, latency, "processes"}}
	for i := range *sweepRuns {
		t.Run(fmt.Sprintf("acks-%s-latency-%s-run-%d", acks, latency, i+1), func(t *testing.T) {
			run := sweep.Run{Outcome: sweep.Failed}
			defer func() { cell.Runs = append(cell.Runs, run) }()
			m := newTrial(t, binary, oneWay).measure(acks)
			t.Logf("lost %d, unavailable for %v, p50 %v, p99 %v", *m.Lost, *m.Unavailability,
				m.Latency.P50, m.Latency.P99)
			run = sweep.Run{Outcome: sweep.Passed, Values: sweep.ValuesOf(m)}
		})
	}
	return cell
}

// trial is one run with real processes.
type trial struct {
	t       *testing.T
	ctx     context.Context
	cluster *cluster
	admin   *kgo.Client

	// mutex protects the ledger from the producer's callbacks.
	mutex   sync.Mutex
	ledger  *ledger.Ledger
	records map[string]*ledger.Record
}

// newTrial starts three nodes and creates the topic. Every link has the delay, also the clients'.
func newTrial(t *testing.T, binary string, oneWay time.Duration) *trial {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	t.Cleanup(cancel)
	c, err := newCluster(3, binary, t.TempDir(), nil)
	suite.NoError(t, err)
	t.Cleanup(func() { suite.NoError(t, c.close()) })
	suite.NoError(t, c.relay())
	c.relays.delay = oneWay
	suite.NoError(t, c.start(ctx))

	r := &trial{t: t, ctx: ctx, cluster: c, records: map[string]*ledger.Record{}}
	r.admin = r.client()
	suite.NoError(t, c.awaitFullISR(ctx, r.admin))
	configs := map[string]*string{"min.insync.replicas": kadm.StringPtr("2")}
	_, err = kadm.NewClient(r.admin).CreateTopic(ctx, 1, 3, configs, sweepTopic)
	suite.NoError(t, err)
	//tidy:allow sleeping-test the fault must be independent of the phase of the heartbeats
	time.Sleep(time.Second + rand.N(time.Second/2))
	return r
}

func (r *trial) client(options ...kgo.Opt) *kgo.Client {
	var seeds []string
	for _, p := range r.cluster.processes {
		seeds = append(seeds, p.Self.toClients)
	}
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(seeds...),
		kgo.DisableClientMetrics(), kgo.MetadataMinAge(sweepBackoff))...)
	suite.NoError(r.t, err)
	r.t.Cleanup(client.Close)
	return client
}

// producer configures franz-go as closely as possible like a scenario's producer.
func (r *trial) producer(acks string) *kgo.Client {
	options := []kgo.Opt{
		kgo.DefaultProduceTopic(sweepTopic),
		kgo.ProducerLinger(0),
		kgo.ProduceRequestTimeout(sweepRequestTimeout),
		kgo.RetryBackoffFn(func(attempt int) time.Duration {
			return min(sweepBackoff<<min(max(attempt-1, 0), 4), time.Second)
		}),
	}
	if acks == "1" {
		options = append(options, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite(),
			kgo.MaxProduceRequestsInflightPerBroker(5))
	}
	producer := r.client(options...)
	_, _, err := producer.ProducerID(r.ctx)
	suite.NoError(r.t, err)
	return producer
}

func (r *trial) measure(acks string) ledger.Measures {
	producer := r.producer(acks)
	topics, err := kadm.NewClient(r.admin).ListTopics(r.ctx, sweepTopic)
	suite.NoError(r.t, err)
	suite.NoError(r.t, topics.Error())
	leader := int(topics[sweepTopic].Partitions[0].Leader)

	var log []ledger.Entry
	began := time.Now()
	r.ledger = ledger.New(ledger.Cluster{
		Now:     func() time.Duration { return time.Since(began) },
		Log:     func(ledger.Partition) ([]ledger.Entry, error) { return log, nil },
		Follows: func(ledger.Partition) bool { return false },
	})
	for due := time.Duration(0); due < sweepLength; due += time.Second / sweepRate {
		//tidy:allow sleeping-test the experiment sends at a fixed rate in real time
		time.Sleep(due - time.Since(began))
		switch due {
		case sweepFaultAt:
			r.cluster.relays.isolate(leader, r.cluster.pids())
		case sweepFaultAt + sweepOutage:
			r.cluster.relays.heal()
		}
		r.send(producer)
	}
	suite.NoError(r.t, producer.Flush(r.ctx))
	suite.NoError(r.t, r.cluster.awaitFullISR(r.ctx, r.admin))
	log = r.readLog()
	return r.ledger.Measure()
}

func (r *trial) send(producer *kgo.Client) {
	value := strconv.Itoa(len(r.records) + 1)
	record := &ledger.Record{Value: []byte(value), Attempts: 1}
	record.Source.OutageThreshold = time.Second
	r.records[value] = record
	r.mutex.Lock()
	r.ledger.Add(record)
	r.mutex.Unlock()
	producer.Produce(r.ctx, kgo.StringRecord(value), func(_ *kgo.Record, err error) {
		outcome := ledger.Acknowledged
		if err != nil {
			outcome = ledger.Unknown
		}
		r.mutex.Lock()
		defer r.mutex.Unlock()
		r.ledger.Resolve(record, outcome)
	})
}

// readLog appends a last record and reads up to it. The high watermark could still be below
// records that were acknowledged with acks=1.
func (r *trial) readLog() (log []ledger.Entry) {
	client := r.client(kgo.ConsumeTopics(sweepTopic))
	last := &kgo.Record{Topic: sweepTopic}
	suite.NoError(r.t, client.ProduceSync(r.ctx, last).FirstErr())
	for {
		fetches := client.PollFetches(r.ctx)
		suite.NoError(r.t, fetches.Err())
		for _, read := range fetches.Records() {
			if read.Offset == last.Offset {
				return log
			}
			log = append(log, ledger.Entry{Record: r.records[string(read.Value)], Offset: read.Offset})
		}
	}
}
