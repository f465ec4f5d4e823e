package simserve

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/history/checker"
	"odradek/jepsen/history/historytest"
)

// expectPassingHistory checks a file, which must contain all parts.
func expectPassingHistory(t *testing.T, path string, parts ...string) {
	t.Helper()
	historytest.Expect(t, string(suite.Must(os.ReadFile(path))), checker.Pass, parts...)
}

// The history has equal values, an aborted transaction, a recreated topic and a broker that is down
// at the interrupt.
func TestHistoryIsCompleteAfterAnInterrupt(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	ctx := t.Context()
	path := filepath.Join(t.TempDir(), "history")
	v := startServe(t, "--json --port 0 --topic a:1 --topic b:1", "--history", path,
		"--fault", "kill broker after endtxn")
	connect := func(options ...kgo.Opt) *kgo.Client {
		seeds := kgo.SeedBrokers(strings.Split(v.ready().Bootstrap, ",")...)
		client := suite.Must(kgo.NewClient(append(options, seeds)...))
		t.Cleanup(client.Close)
		return client
	}
	send := func(client *kgo.Client, topic, value string) {
		record := &kgo.Record{Topic: topic, Value: []byte(value)}
		suite.NoError(t, client.ProduceSync(ctx, record).FirstErr())
	}
	admin := kadm.NewClient(connect())
	send(connect(), "b", "old")
	suite.Must(admin.DeleteTopic(ctx, "b"))
	suite.Must(admin.CreateTopic(ctx, 1, 3, nil, "b"))
	send(connect(), "b", "new")

	client := connect(kgo.TransactionalID("t"), kgo.ConsumeTopics("a"),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	for _, end := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit} {
		suite.NoError(t, client.BeginTransaction())
		send(client, "a", "same")
		suite.NoError(t, client.EndTransaction(ctx, end))
	}
	fetches := client.PollFetches(ctx)
	suite.NoError(t, fetches.Err())
	// A new coordinator may repeat the abort marker.
	committed := fmt.Sprintf(`[%d,"same"]]`, fetches.Records()[0].Offset)
	v.interrupt()
	v.expect(0)
	expectPassingHistory(t, path, `"abort"`, `"commit"`, `"delete-topic"`, "kill broker-", `"heal"`,
		"["+committed, `[[0,"same"],`+committed, `[[0,"new"]]`)
}

// The application writes nothing for one record, but the log is intact.
func TestHistoryOfAFailedSeed(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	path := filepath.Join(t.TempDir(), "history")
	v := startServe(t, checked+"--timeout 3s --seeds 4-5 --history "+path, "--", os.Args[0], "r2")
	v.await("The history of seed 4 is in")
	expectPassingHistory(t, path, "seed 4", `"foreign":true`, `"send"`, `"poll"`, `"scan"`)
}
