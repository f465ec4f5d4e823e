package server_test

import (
	"path"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim/client"
	"odradek/sim/simobjects"
)

// badIndexDisk fails the reads of transaction indexes until one is written, as a bad sector does.
type badIndexDisk struct {
	env.Disk
	failedReads int
	rewritten   bool
}

func (d *badIndexDisk) Open(name string) (env.File, error) {
	file, err := d.Disk.Open(name)
	if err == nil && path.Ext(name) == ".txnindex" {
		file = badIndexFile{file, d}
	}
	return file, err
}

type badIndexFile struct {
	env.File
	disk *badIndexDisk
}

func (f badIndexFile) ReadAt(t *task.Task, p []byte, at kafka.Position) (int, error) {
	if f.disk.rewritten {
		return f.File.ReadAt(t, p, at)
	}
	f.disk.failedReads++
	return 0, env.ErrIO
}

func (f badIndexFile) ReadNow([]byte, kafka.Position) (int, error) { return 0, env.ErrCold }

func (f badIndexFile) WriteAt(p []byte, at kafka.Position) error {
	f.disk.rewritten = true
	return f.File.WriteAt(p, at)
}

// abortRecord writes a record in a transaction, aborts it, and returns the producer ID.
func (s *replicaSet) abortRecord() int64 {
	id := "aborter"
	var producer *kmsg.InitProducerIDResponse
	s.do(func(on *task.Task, of *client.Client) {
		call := func(q kmsg.Request) kmsg.Response {
			conn := mustConnect(func() *client.Conn { return of.TransactionCoordinator(on, id, 4) })
			_, response := conn.Call(on, q)
			return response
		}
		for ; producer == nil || producer.ErrorCode != 0; on.Sleep(50 * time.Millisecond) {
			producer, _ = call(&kmsg.InitProducerIDRequest{Version: 4, TransactionalID: &id,
				TransactionTimeoutMillis: 60_000, ProducerID: -1,
				ProducerEpoch: -1}).(*kmsg.InitProducerIDResponse)
		}
		b := batch.NewBuilder().Transactional()
		b.Producer(kafka.ProducerID(producer.ProducerID), kafka.ProducerEpoch(producer.ProducerEpoch), 0)
		b.Append(s.driver.Wall(), nil, []byte("aborted"))
		leader := mustConnect(func() *client.Conn { return of.Leader(on, s.topic) })
		leader.Call(on, &kmsg.ProduceRequest{Version: 13, Acks: -1, TimeoutMillis: 1000,
			TransactionID: &id, Topics: []kmsg.ProduceRequestTopic{{TopicID: s.topic.Topic,
				Partitions: []kmsg.ProduceRequestTopicPartition{{Records: b.Build()}}}}})
		call(&kmsg.EndTxnRequest{Version: 5, TransactionalID: id, ProducerID: producer.ProducerID,
			ProducerEpoch: producer.ProducerEpoch})
	})
	return producer.ProducerID
}

// There is no scrub and no other replica, so the upload itself has to rebuild the index.
func TestAnUploadRebuildsAnUnreadableTransactionIndex(t *testing.T) {
	suite.LongOnly(t)
	s := &tieredSet{bucket: simobjects.New()}
	s.replicaSet = startReplicaSet(t, s.bucket, nodeIDs(4),
		config.Entry{Name: config.RemoteStorageURL, Value: "s3://bucket"},
		config.Entry{Name: config.MinInsyncReplicas, Value: "1"},
		config.Entry{Name: config.ScrubBytesPerSecond, Value: "0"},
		config.Entry{Name: "remote.log.manager.task.interval.ms", Value: "500"})
	producer := s.abortRecord()
	s.assignTo(s.first)
	bad := &badIndexDisk{}
	s.boots = func(w *env.World) {
		bad.Disk = w.Disk
		w.Disk = bad
	}
	s.steps(s.first.Stop, s.first.Start)
	before := bad.failedReads
	s.configure("remote.storage.enable=true", "segment.ms=1000", "local.retention.ms=1")
	s.expectOffloaded(s.first)
	if before > 0 || bad.failedReads == 0 {
		t.Fatalf("%d reads have failed, %d of them before the upload", bad.failedReads, before)
	}
	q := kmsg.NewPtrFetchRequest()
	q.Version, q.IsolationLevel, q.MinBytes, q.MaxWaitMillis = 13, 1, 1, 1000
	p := kmsg.NewFetchRequestTopicPartition()
	p.FetchOffset, p.PartitionMaxBytes = 1, 1<<20
	q.Topics = []kmsg.FetchRequestTopic{{TopicID: s.topic.Topic,
		Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	got := s.call(s.first, q).(*kmsg.FetchResponse).Topics[0].Partitions[0].AbortedTransactions
	if len(got) != 1 || got[0].ProducerID != producer || got[0].FirstOffset != 1 {
		t.Errorf("the remote segment has the aborted transactions %+v", got)
	}
}
