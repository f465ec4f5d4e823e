package connectkill

import (
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

const topicPrefix = "db"

func topicOf(table string) string { return topicPrefix + ".public." + table }

func topicsOf(tables []string) (topics []string) {
	for _, table := range tables {
		topics = append(topics, topicOf(table))
	}
	return topics
}

// change identifies a change that the source connector streamed from PostgreSQL's log. The log
// sequence number (LSN) alone is not unique.
type change struct {
	topic, key, op string
	lsn            int64
}

type partition struct {
	topic string
	index int32
}

// events checks the committed records that the source connector writes.
type events struct {
	snapshots                      atomic.Int64
	snapshotStarted, snapshotEnded chan struct{}
	endSnapshot                    sync.Once

	mutex     sync.Mutex
	streamed  map[change]int64 // maps each change to its offset
	history   map[string]int   // number of events for each key of the history table
	positions map[partition]int64
}

func newEvents() *events {
	return &events{snapshotStarted: make(chan struct{}, 1), snapshotEnded: make(chan struct{}),
		streamed: map[change]int64{}, history: map[string]int{}, positions: map[partition]int64{}}
}

func (e *events) check(record *kgo.Record) error {
	e.mutex.Lock()
	defer e.mutex.Unlock()
	e.positions[partition{record.Topic, record.Partition}] = record.Offset + 1
	if record.Attrs.IsControl() || record.Value == nil {
		return nil
	}
	var event struct {
		Op     string
		Source struct {
			LSN      int64
			Snapshot string
		}
	}
	if err := json.Unmarshal(record.Value, &event); err != nil {
		return err
	}
	if record.Topic == topicOf(historyTable) {
		e.history[string(record.Key)]++
	}
	switch {
	case event.Op != "r":
		id := change{record.Topic, string(record.Key), event.Op, event.Source.LSN}
		if first, repeated := e.streamed[id]; repeated {
			return fmt.Errorf("the change %+v repeats offset %d", id, first)
		}
		e.streamed[id] = record.Offset
	case event.Source.Snapshot == "first":
		if e.snapshots.Add(1); len(e.snapshotStarted) == 0 {
			e.snapshotStarted <- struct{}{}
		}
	case event.Source.Snapshot == "last":
		e.endSnapshot.Do(func() { close(e.snapshotEnded) })
	}
	return nil
}

// historyCopies returns the number of events for a row of the history table.
func (e *events) historyCopies(id string) int {
	e.mutex.Lock()
	defer e.mutex.Unlock()
	return e.history[`{"id":`+id+`}`]
}

func newClient(brokers []string) (*kgo.Client, error) {
	return kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.DisableClientMetrics(),
		kgo.MetadataMinAge(pollInterval), kgo.AlwaysRetryEOF(), kgo.FetchMaxWait(pollInterval),
		kgo.RetryBackoffFn(func(int) time.Duration { return pollInterval }),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords())
}

func (r *run) createTopics() error {
	for _, table := range allTables() {
		topic, partitions := topicOf(table), int32(3)
		if table == toastTable {
			partitions = 1
		}
		err := r.await(func() error {
			_, err := kadm.NewClient(r.client).CreateTopic(r.ctx, partitions, brokerCount, nil, topic)
			if errors.Is(err, kerr.TopicAlreadyExists) {
				return nil
			}
			return err
		})
		if err != nil {
			return fmt.Errorf("create topic %s: %w", topic, err)
		}
	}
	return nil
}

// consume checks records until the run ends.
func (r *run) consume() {
	r.client.AddConsumeTopics(topicsOf(allTables())...)
	for r.ctx.Err() == nil {
		r.client.PollFetches(r.ctx).EachRecord(func(record *kgo.Record) {
			if err := r.events.check(record); err != nil {
				r.fail(fmt.Errorf("%s-%d at offset %d: %w", record.Topic, record.Partition, record.Offset, err))
			}
		})
	}
}

// readToEnd returns an error unless consume has reached the high watermarks.
func (r *run) readToEnd() error {
	ends, err := kadm.NewClient(r.client).ListEndOffsets(r.ctx, topicsOf(allTables())...)
	r.events.mutex.Lock()
	defer r.events.mutex.Unlock()
	ends.Each(func(end kadm.ListedOffset) {
		if position := r.events.positions[partition{end.Topic, end.Partition}]; position < end.Offset {
			err = fmt.Errorf("%s-%d is readable to offset %d of %d",
				end.Topic, end.Partition, position, end.Offset)
		}
	})
	return errors.Join(err, ends.Error())
}
