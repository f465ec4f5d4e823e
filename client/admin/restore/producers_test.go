package restore_test

import (
	"os"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

// onlyBatch returns the batch of a topic that has one.
func (s *site) onlyBatch(topic string) []byte {
	s.Helper()
	partition := kmsg.NewFetchRequestTopicPartition()
	partition.PartitionMaxBytes = 1 << 20
	q := kmsg.NewPtrFetchRequest()
	q.Topics = []kmsg.FetchRequestTopic{{TopicID: s.topicID(topic),
		Partitions: []kmsg.FetchRequestTopicPartition{partition}}}
	r, err := q.RequestWith(s.Context(), s.client)
	suite.NoError(s, err)
	return r.Topics[0].Partitions[0].RecordBatches
}

// resend writes a batch to the topic events, as its producer would after a lost response.
func (s *site) resend(b []byte) {
	s.Helper()
	q := kmsg.NewPtrProduceRequest()
	q.Topics = []kmsg.ProduceRequestTopic{{TopicID: s.topicID("events"),
		Partitions: []kmsg.ProduceRequestTopicPartition{{Records: b}}}}
	r, err := q.RequestWith(s.Context(), s.client)
	suite.NoError(s, err)
	if code := r.Topics[0].Partitions[0].ErrorCode; code != 0 {
		s.Fatalf("got error %d", code)
	}
}

func TestSurvivingProducerMeetsOneOfTheEmptyCluster(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	old := startWithDefaultStore(t)
	old.createTiered("events", 1)
	old.CreateTopic("draft", 1)
	old.produce(old.client, "draft", 0, "survivor")
	inFlight := old.onlyBatch("draft")
	old.produce(old.connect(), "events", 0, "a")
	old.awaitUploads("events")
	old.Kill()

	s := startWithDefaultStore(t)
	suite.NoError(s, os.CopyFS(s.store, os.DirFS(old.store)))
	_, _, err := s.client.ProducerID(t.Context())
	suite.NoError(s, err)
	s.restore(named("events"))
	s.produce(s.client, "events", 0, "b", "c")
	s.resend(inFlight)
	s.expect("events", 0, "0:a", "1:b", "2:c", "3:survivor")
}

func (s *site) transact(client *kgo.Client, outcome kgo.TransactionEndTry, text string) {
	s.Helper()
	s.produce(client, "events", 0, text)
	s.produce(client, "table", 0, text)
	suite.NoError(s, client.EndTransaction(s.Context(), outcome))
	suite.NoError(s, client.BeginTransaction())
}

// startWithDefaultStore starts a node with the store that 0.6 had by default.
func startWithDefaultStore(t *testing.T) *site {
	s := start(t, "", nodetest.Setting(config.RemoteStorageURL, ""))
	s.gainDefaultStore()
	return s
}

// gainDefaultStore restarts the node with a default store that is not empty.
func (s *site) gainDefaultStore() {
	s.Stop()
	s.store = s.Dir(1) + "-remote"
	suite.NoError(s, os.MkdirAll(s.store, 0o700))
	suite.NoError(s, suite.Must(os.CreateTemp(s.store, "object")).Close())
	s.Restart()
}

// startBeforeStore starts a node that had no store when it assigned its first producer ID. All such
// nodes assign the same IDs.
func startBeforeStore(t *testing.T) *site {
	s := start(t, "", nodetest.Setting(config.RemoteStorageURL, ""))
	_, _, err := s.connect().ProducerID(t.Context())
	suite.NoError(s, err)
	s.gainDefaultStore()
	return s
}

func TestRestoredRecordsHaveTheIDOfANewProducer(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	old := startBeforeStore(t)
	old.createTiered("events", 1)
	old.createTiered("table", 1, "cleanup.policy=compact")
	producer := old.begin("shop")
	old.transact(producer, kgo.TryCommit, "a=1")
	old.transact(producer, kgo.TryAbort, "b=1")
	for _, topic := range []string{"events", "table"} {
		old.eventually(func() error { return old.checkUploaded(old.topicID(topic), 0, 4) })
	}
	oldID, _, _ := producer.ProducerID(t.Context())
	old.Kill()

	s := startBeforeStore(t)
	suite.NoError(s, os.CopyFS(s.store, os.DirFS(old.store)))
	producer = s.begin("shop")
	if id, _, err := producer.ProducerID(t.Context()); id != oldID || err != nil {
		t.Fatalf("got producer ID %d and error %v, want %d", id, err, oldID)
	}
	s.restore(named("events", "table"))
	s.transact(producer, kgo.TryCommit, "c=1")
	s.transact(producer, kgo.TryAbort, "d=1")
	s.expect("events", 0, "0:a=1", "4:c=1")
	s.expect("table", 0, "0:a=1", "4:c=1")
}
