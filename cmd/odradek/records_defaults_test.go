package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/internal/cli"
	"odradek/dev/testkit/suite"
)

func TestAbortedRecordsAreNeitherPrintedNorRun(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t)
	defer b.stop(t)
	b.mustRunAll(t, "queues create q -t orders -c share.assignment.interval.ms=0", "produce orders")
	b.leaveOpen(t, "orders", "one")
	b.expectLines(t,
		"odradek consume orders", "^pw\n$", // the open transaction withholds nothing else
		"printf 'after' | odradek produce orders -q", "^$",
		"odradek consume orders --committed", "^pw\n$",
		"odradek consume orders --timeout 2s", "^pw\n.*open transaction withholds.*exit status 1",
		"odradek transactions abort --id one", "aborted",
		"odradek consume orders", "^pw\nafter\n$",
		"odradek consume orders --isolation-level read_uncommitted", "^pw\nopen\nafter\n$",
		"kafka-console-consumer.sh --topic orders --from-beginning --max-messages 2", "^pw\nopen\n",
		"odradek queues work q --until-empty -- cat", "^pw\nafter\n!")
}

// hookedOutput calls first before its first write.
type hookedOutput struct {
	text  string
	first func()
}

func (o *hookedOutput) Write(data []byte) (int, error) {
	if o.text == "" {
		o.first()
	}
	o.text += string(data)
	return len(data), nil
}

func TestConsumePrintsNoPartOfATransactionThatCommitsMeanwhile(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t)
	defer b.stop(t)
	b.mustRunAll(t, "topics create orders -p 2")
	client, err := kgo.NewClient(kgo.SeedBrokers(b.address), kgo.TransactionalID("a"),
		kgo.DefaultProduceTopic("orders"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	suite.NoError(t, err)
	defer client.Close()
	send := func(partition int32, value string) {
		record := &kgo.Record{Partition: partition, Value: []byte(value)}
		suite.NoError(t, client.ProduceSync(t.Context(), record).FirstErr())
	}
	commit := func() { suite.NoError(t, client.EndTransaction(t.Context(), kgo.TryCommit)) }
	suite.NoError(t, client.BeginTransaction())
	send(0, "earlier")
	commit()
	suite.NoError(t, client.BeginTransaction())
	send(0, "A1")
	send(1, "A2")
	b.mustRun(t, "B1\n", "produce", "orders", "-p", "0", "--transactional", "b")
	b.mustRun(t, "plain\n", "produce", "orders", "-p", "0")
	out := &hookedOutput{first: func() { // the command has chosen its end offsets
		send(0, "A3")
		commit()
	}}
	var errs strings.Builder
	c := &cli.Console{In: strings.NewReader(""), Out: out, Err: &errs, Now: time.Now,
		Getenv: func(string) string { return "" }}
	status := run(t.Context(), []string{"consume", "orders", "--bootstrap", b.address}, c)
	if want := []string{"earlier", "B1", "plain"}; status != cli.ExitOK ||
		!slices.Equal(strings.Fields(out.text), want) {
		t.Errorf("status %d, printed %q, want %q: %s", status, out.text, want, &errs)
	}
}

func TestQueueCreationListsAllOfItsPermissions(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startSecuredBroker(t, t.TempDir())
	create := "odradek queues create q -t jobs " + b.addUser(t, "ann")
	const all = "Read and AlterConfigs on group q; Read on topic jobs.*Write, DescribeConfigs and " +
		"Create on .*dlq.*--dead-letters off"
	b.expectLines(t, create, all)
	b.mustRunAll(t, "acls allow ann read --group q", "acls allow ann alter-configs --group q",
		"acls allow ann read jobs", "acls allow ann create jobs")
	b.expectLines(t, create, all)
	b.mustRunAll(t, "acls allow ann write dlq.q", "acls allow ann describe-configs dlq.q",
		"acls allow ann create dlq.q")
	b.expectLines(t, create, "queue q is ready", create, "queue q is up to date")
}

func TestImportAdviceForAnUnreadableRetention(t *testing.T) {
	t.Parallel()
	b := startSecuredBroker(t, t.TempDir())
	ann := b.addUser(t, "ann")
	b.mustRunAll(t, "topics create forever -c retention.ms=-1", "acls allow ann write forever")
	line := `printf '{"value":"v","timestamp":5}' | odradek produce forever --json ` + ann
	b.expectLines(t, line, "cannot be read.*hint: get DescribeConfigs")
	b.mustRunAll(t, "acls allow ann describe-configs forever")
	b.expectLines(t, line, "^! 1 record")
}

func writeExport(t *testing.T, lines string) string {
	path := filepath.Join(t.TempDir(), "export.jsonl")
	suite.NoError(t, os.WriteFile(path, []byte(lines), 0o600))
	return path
}

func TestImportStopsForRecordsThatWouldExpire(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t)
	defer b.stop(t)
	now := time.Date(2026, 1, 31, 18, 0, 0, 0, time.UTC) // the clock of runProgramAt
	aged := func(age time.Duration) string {
		return fmt.Sprintf(`{"value":"v","timestamp":%d}`+"\n", now.Add(-age).UnixMilli())
	}
	const day = 24 * time.Hour
	lines := aged(0) + aged(6*day) + aged(7*day-time.Minute) + aged(0)
	file := " --json --file " + writeExport(t, lines)
	b.mustRunAll(t, "topics create week", "topics create forever -c retention.ms=-1",
		"topics create stamped -c message.timestamp.type=LogAppendTime",
		"topics create compacted -c cleanup.policy=compact")
	b.expectLines(t,
		"odradek produce week"+file, "line 3: the record would expire.* is 7 d.*exit status 1",
		"odradek consume week", "^$",
		"odradek produce missing"+file, "line 3: .* is 7 d.*topics create missing.*exit status 1",
		"odradek produce forever"+file, "^! 4 records",
		"odradek produce stamped"+file, "replaces the timestamps\n! 4 records",
		"odradek produce week --new-timestamps"+file, "^! 4 records",
		"odradek produce week --force"+file, "^! 4 records",
		`printf '{"key":"k","value":"v","timestamp":5}' | odradek produce compacted --json`,
		"^! 1 record",
		"printf '"+lines+"' | odradek produce week --json", "failed: 2 records.*line 3")
}

// The source's producers chose the partitions with another hash than the import's.
func TestImportKeepsThePartitionsIfTheirNumberIsTheSame(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t)
	defer b.stop(t)
	b.mustRunAll(t, "topics create source piped filed hashed -p 3", "topics create wider -p 4")
	for _, partition := range []string{"0", "1", "2"} {
		b.mustRun(t, "v\n", "produce", "source", "--key", "k", "-p", partition)
	}
	export := b.mustRun(t, "", "consume", "source", "--json")
	uncounted := writeExport(t, strings.ReplaceAll(export, `,"partitionCount":3`, ""))
	for line, spread := range map[string]bool{
		"piped": true, "filed --file " + uncounted: true, "hashed --keep-partitions=false": false,
		"wider": false, "wider --file " + uncounted: false,
	} {
		got := b.runLine(t, "printf '"+export+"' | odradek produce --json "+line)
		if !strings.Contains(got, "3 records (") || strings.Contains(got, "to 3 partitions") != spread {
			t.Errorf("produce %s: %s", line, got)
		}
	}
}
