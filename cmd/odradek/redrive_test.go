package main

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin/queue"
	"odradek/cmd/odradek/internal/clitest"
	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
)

// redriveFixture is a broker with the queue q, whose topic jobs has two partitions.
type redriveFixture struct {
	*testBroker
	t      *testing.T
	client *kgo.Client
	// letters counts the dead letters written so far. Each new dead letter uses this count as the
	// source offset in its headers.
	letters int
	// at is the timestamp of new dead letters. The zero value means the current time.
	at time.Time
}

const createQueue = "odradek queues create q --topic jobs --dead-letters dlq.jobs"

func newRedriveFixture(t *testing.T, settings ...string) *redriveFixture {
	t.Parallel()
	f := &redriveFixture{testBroker: startTestBroker(t, settings...), t: t}
	t.Cleanup(func() { f.stop(t) })
	f.client = f.newClient(kgo.ProducerBatchMaxBytes(8<<20),
		kgo.ProducerBatchCompression(kgo.GzipCompression()))
	f.expect("odradek topics create jobs --partitions 2")
	f.expect(createQueue, "is ready")
	return f
}

func (f *redriveFixture) newClient(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(
		slices.Concat(queue.ClientOptions(), options, []kgo.Opt{kgo.SeedBrokers(f.address)})...)
	f.check(err)
	f.t.Cleanup(client.Close)
	return client
}

func (f *redriveFixture) check(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// expect runs a command and checks that its output contains all the parts. The command must succeed
// unless one part is "exit status 1".
func (f *redriveFixture) expect(line string, parts ...string) {
	f.t.Helper()
	got := f.runLine(f.t, line)
	clitest.ExpectText(f.t, got, parts...)
	if strings.Contains(got, "exit status") && !slices.Contains(parts, "exit status 1") {
		f.t.Fatalf("%s: %s", line, got)
	}
}

// addDeadLetters writes one dead letter per value to dlq.jobs. Their headers name topic as the
// source, and partitions 0, 0, 1, 1, 0 and so on. An empty value produces a dead letter without a
// copy of the job.
func (f *redriveFixture) addDeadLetters(topic string, values ...string) {
	var records []*kgo.Record
	for _, value := range values {
		record := &kgo.Record{Topic: "dlq.jobs", Timestamp: f.at}
		if value != "" {
			record.Value = []byte(value)
		}
		for key, value := range map[string]any{"group": "q", "topic": topic, "offset": f.letters,
			"partition": f.letters / 2 % 2} {
			record.Headers = append(record.Headers,
				kgo.RecordHeader{Key: "__dlq.errors." + key, Value: fmt.Append(nil, value)})
		}
		records, f.letters = append(records, record), f.letters+1
	}
	f.check(f.client.ProduceSync(f.t.Context(), records...).FirstErr())
}

// expectJobs checks the values in the topic jobs, in any order.
func (f *redriveFixture) expectJobs(committed bool, want ...string) {
	f.t.Helper()
	// Wait until the transaction has ended, so that its markers are in the log.
	f.eventually(f.t, "odradek transactions list", "Complete|Empty")
	out, stderr, _ := runCommandAt(f.address, false, "", "consume", "jobs",
		fmt.Sprint("--committed=", committed))
	got := strings.Fields(out)
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		f.t.Fatalf("got %d jobs %.20q, want %d %.20q; %s", len(got), got, len(want), want, stderr)
	}
}

func numbered(prefix string, count int) (values []string) {
	for i := range count {
		values = append(values, fmt.Sprint(prefix, i))
	}
	return values
}

// hexJob returns a value that gzip and zstd compress to half its size, and that snappy cannot
// compress.
func hexJob(size int) string {
	data := make([]byte, size/2)
	rand.Read(data)
	return hex.EncodeToString(data)
}

// onWrite is a client hook that is called after each request of a transaction has been sent.
type onWrite func(key kmsg.Key)

func (f onWrite) OnBrokerWrite(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration,
	_ error) {
	if slices.Contains([]kmsg.Key{kmsg.AddPartitionsToTxn, kmsg.TxnOffsetCommit, kmsg.Produce,
		kmsg.EndTxn}, kmsg.Key(key)) {
		f(kmsg.Key(key))
	}
}

func (f *redriveFixture) redrive(ctx context.Context, options ...kgo.Opt) error {
	return queue.NewClient(f.newClient(options...)).Redrive(ctx,
		queue.RedriveRequest{Queue: "q", Report: func([]queue.Redriven) error { return nil }})
}

// Apache Kafka copies a job's key and value, but not its headers.
func TestRedriveRestoresHeaders(t *testing.T) {
	f := newRedriveFixture(t)
	producer := f.newClient(kgo.RecordPartitioner(kgo.ManualPartitioner()))
	for i, value := range []string{"deleted", "copied", "", "", "uncopied", "replaced"} {
		f.check(producer.ProduceSync(t.Context(), &kgo.Record{Topic: "jobs", Value: []byte(value),
			Headers: []kgo.RecordHeader{{Key: "n", Value: fmt.Append(nil, i)}}}).FirstErr())
	}
	f.expect("odradek delete-records jobs --partition 0 --before 1 --yes")
	f.addDeadLetters("jobs", "deleted", "copied", "absent", "absent too", "", "other")
	f.expect("odradek queues redrive q", "cannot read the original of 4 jobs", "republished 6 jobs")
	out, stderr, _ := runCommandAt(f.address, false, "", "consume", "jobs", "--format", "%s:%h;")
	for job, want := range map[string]int{"copied:n=1;": 2, "uncopied:n=4;": 2, "deleted:;": 1,
		"other:;": 1} {
		if got := strings.Count(out, job); got != want {
			t.Errorf("%s occurs %d times in %s, want %d; %s", job, got, out, want, stderr)
		}
	}
}

// Offsets 0 and 1 have failed in a deleted topic, and again in its successor. Every dead letter was
// written twice.
func TestRedriveAfterTheTopicWasRecreated(t *testing.T) {
	suite.LongOnly(t)
	f := newRedriveFixture(t)
	recreated := time.Now().Add(-time.Hour)
	producer := f.newClient(kgo.RecordPartitioner(kgo.ManualPartitioner()))
	for _, value := range []string{"uncopied", "copied"} {
		f.check(producer.ProduceSync(t.Context(), &kgo.Record{Topic: "jobs", Value: []byte(value),
			Timestamp: recreated, Headers: []kgo.RecordHeader{{Key: "tenant"}}}).FirstErr())
	}
	for _, minutes := range []time.Duration{-2, -1, 1, 2} {
		f.letters, f.at = 0, recreated.Add(minutes*time.Minute)
		f.addDeadLetters("jobs", "", "copied")
	}
	f.expect("odradek queues redrive q", "(dead letter 0:0): the dead letter has no copy of the job,",
		"(dead letter 0:1): the dead letter has no copy of the job's headers,", "republished 2 jobs",
		"--retry 0:0-1`", "exit status 1")
	f.expectJobs(true, "uncopied", "copied", "uncopied", "copied")
	f.expect("odradek queues redrive q --retry 0:1", "republished 1 job")
}

func TestRedriveOfDuplicatesFromADeletedTopic(t *testing.T) {
	suite.LongOnly(t)
	f := newRedriveFixture(t)
	for range 2 {
		f.letters = 0
		f.addDeadLetters("deleted", "a")
	}
	f.expect("odradek queues redrive q", "the topic does not exist", "--retry 0:0`", "exit status 1")
}

func TestDeadLetterTopicThatBrokersCreate(t *testing.T) {
	suite.LongOnly(t)
	f := newRedriveFixture(t, "--"+config.DeadLetterAutoCreate, "true")
	f.expect("odradek topics delete dlq.jobs --yes --force")
	f.expect("odradek queues redrive q", "no dead letters")
}

func TestRedriveSkipsOnlyOversizedJobs(t *testing.T) {
	suite.LongOnly(t)
	f := newRedriveFixture(t)
	fits, tooLarge := hexJob(40_000), hexJob(100_000)
	f.expect("odradek topics alter jobs --config max.message.bytes=30000")
	f.addDeadLetters("jobs", "a", fits, "b", tooLarge, "c")
	f.expect("odradek queues redrive q --retry 0:3", "no redrive has passed it", "exit status 1")
	f.expect("odradek queues redrive q --json", `every codec","deadLetter":"0:3"}`,
		"republished 4 jobs", "--retry 0:3`", "exit status 1")
	f.expect("odradek queues redrive q", "no dead letters")
	f.expectJobs(false, "a", fits, "b", "c")
	f.expect("odradek topics alter jobs --config max.message.bytes=1000000")
	f.expect("odradek queues redrive q --retry 0:3", "republished 1 job")
	f.expect("odradek queues redrive q", "no dead letters")
	f.expectJobs(false, "a", fits, "b", tooLarge, "c")

	f.expect("odradek topics alter jobs --config cleanup.policy=compact")
	f.addDeadLetters("jobs", "no", "key", "either")
	f.expect("odradek queues redrive q", "--retry 0:5-7`", "exit status 1")
}

func TestConcurrentRedrivesAbortNothing(t *testing.T) {
	suite.LongOnly(t)
	f := newRedriveFixture(t, "--group.initial.rebalance.delay.ms", "3000")
	jobs := numbered("job", 250)
	f.addDeadLetters("jobs", jobs...)
	var runs sync.WaitGroup
	for range 3 {
		runs.Go(func() {
			if _, stderr, status := runCommandAt(f.address, false, "", "queues", "redrive",
				"q"); status != 0 {
				t.Error(stderr)
			}
		})
	}
	runs.Wait()
	f.expectJobs(false, jobs...)
}

// A redrive is paused in the middle of a transaction and loses its lock. A second redrive then runs
// and fences the first, so that each job is republished only once.
func TestRedriveFencesAPausedRedrive(t *testing.T) {
	suite.LongOnly(t)
	f := newRedriveFixture(t)
	jobs := numbered("job", 6)
	f.addDeadLetters("jobs", jobs...)
	var once sync.Once
	err := f.redrive(t.Context(), kgo.WithHooks(onWrite(func(key kmsg.Key) {
		if key == kmsg.Produce {
			once.Do(func() {
				if err := f.redrive(t.Context()); !errors.Is(err, queue.ErrRedriveRunning) {
					t.Errorf("the lock is not held: %v", err)
				}
				f.expireLock()
				if err := f.redrive(t.Context()); err != nil {
					t.Error(err)
				}
			})
		}
	})))
	if err == nil {
		t.Error("the fenced redrive succeeded")
	}
	f.expectJobs(true, jobs...)
}

func (f *redriveFixture) expireLock() {
	const group = "q.odradek-redrive-commits"
	adm := kadm.NewClient(f.client)
	groups, _ := adm.DescribeGroups(f.t.Context(), group)
	for _, m := range groups[group].Members {
		// If LeaveGroup fails, the member's session expires instead.
		_, _ = adm.LeaveGroup(f.t.Context(), kadm.LeaveGroup(group).InstanceIDs(*m.InstanceID))
	}
}

// Each round stops a redrive partway, one request later than in the previous round. A second
// redrive then finishes the work, and no job may be republished twice.
func TestStoppedRedriveRepeatsNothing(t *testing.T) {
	suite.LongOnly(t)
	for _, how := range []string{"interrupt", "kill"} {
		t.Run(how, func(t *testing.T) {
			f := newRedriveFixture(t)
			var jobs []string
			for step := range int32(6) {
				more := numbered(fmt.Sprint(step, "-"), 6)
				jobs = append(jobs, more...)
				f.addDeadLetters("jobs", more...)
				ctx, stop := context.WithCancel(t.Context())
				var requests atomic.Int32
				options := []kgo.Opt{kgo.WithHooks(onWrite(func(kmsg.Key) {
					if requests.Add(1) > step {
						stop()
					}
				}))}
				if how == "kill" {
					options = append(options, kgo.WithContext(ctx)) // the client sends nothing once stop is called
				}
				if err := f.redrive(ctx, options...); err == nil {
					t.Errorf("step %d: the redrive was not stopped", step)
				}
				stop()
				f.expireLock()
				f.expect("odradek queues redrive q")
				f.expectJobs(how == "kill", jobs...)
			}
			// The redrive's progress survives the deletion of its group's committed offsets.
			f.eventually(t, "odradek groups delete q.odradek-redrive-commits", "deleted")
			f.expect("odradek queues redrive q", "no dead letters")
		})
	}
}

func TestRedriveStopsAtAMissingACL(t *testing.T) {
	suite.LongOnly(t)
	f := newRedriveFixture(t, "--"+config.AuthorizerClass, config.StandardAuthorizer,
		"--allow.everyone.if.no.acl.found", "true")
	f.expect("odradek topics create other")
	f.expect("odradek queues alter q --topic other")
	f.expect("odradek acls allow ANONYMOUS all jobs")
	f.addDeadLetters("jobs", "a", "b", "c")
	for _, resource := range []string{"write jobs", "describe jobs",
		"write --transactional-id q.odradek-redrive", "read --group q.odradek-redrive-commits"} {
		f.expect("odradek acls deny ANONYMOUS " + resource)
		f.expect("odradek queues redrive q", "AUTHORIZATION_FAILED", "exit status 1")
		f.expect("odradek acls remove ANONYMOUS " + resource + " --deny")
	}
	f.expect("odradek queues redrive q", "republished 3 jobs")
	f.expectJobs(false, "a", "b", "c")
}

func TestRedriveAfterTopicsAreRecreated(t *testing.T) {
	suite.LongOnly(t)
	f := newRedriveFixture(t)
	f.addDeadLetters("jobs", "", "a")
	f.expect("odradek topics delete jobs")
	f.eventually(t, "odradek queues redrive q --dry-run", "queue q has no topics")
	f.expect("odradek queues redrive q", "queue q has no topics", "exit status 1")
	f.expect("odradek topics create jobs --partitions 2")
	f.expect(createQueue)
	f.expect(`printf 'new\n' | odradek produce jobs --partition 0`)
	f.addDeadLetters("gone", "b")
	f.expect("odradek queues redrive q", "is newer", "the topic does not exist", "republished 1 job",
		"--retry 0:0,0:2`", "exit status 1")

	f.expect("odradek topics delete dlq.jobs")
	f.expect(createQueue)
	f.client = f.newClient()
	f.addDeadLetters("jobs", "c", "d", "e")
	f.expect("odradek queues redrive q", "republished 3 jobs")
	f.expectJobs(false, "new", "a", "c", "d", "e")
}

func TestRedriveWithTheOldTransactionProtocol(t *testing.T) {
	suite.LongOnly(t)
	f := newRedriveFixture(t)
	f.expect("odradek features downgrade transaction.version=1 --yes")
	f.eventually(t, "odradek features describe", "transaction.version\t1")
	jobs := numbered("job", 150)
	f.addDeadLetters("jobs", jobs...)
	f.expect("odradek queues redrive q", "republished 150 jobs")
	f.expectJobs(false, jobs...)
}

// Release 0.3 stores a redrive's progress only in the share group. A redrive must resume from
// there.
func TestRedriveContinuesFromTheShareGroup(t *testing.T) {
	suite.LongOnly(t)
	f := newRedriveFixture(t)
	f.addDeadLetters("jobs", "a", "b", "c")
	offsets := kadm.Offsets{}
	offsets.AddOffset("dlq.jobs", 0, 2, -1)
	adm := kadm.NewClient(f.client)
	_, err := adm.AlterShareGroupOffsets(t.Context(), "q.odradek-redrive", offsets)
	f.check(err)
	f.expect("odradek queues redrive q", "republished 1 job")
	f.expectJobs(false, "c")
}
