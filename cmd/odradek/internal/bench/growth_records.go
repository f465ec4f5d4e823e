package bench

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/rawconn"
	"odradek/client/rawfetch"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/netio/wait"
)

const (
	// scriptRounds is how often a script repeats a request that is too cheap to measure once.
	scriptRounds = 5
	// The timestamps with which ListOffsets requests the ends of a log.
	latest, earliest = -1, -2
	// rollConfig starts a new segment for a record that is rollGap newer than the previous one.
	rollConfig = "segment.ms=1"
	rollGap    = 10 * time.Millisecond
	// parkTime is the time that the broker gets to start waiting for a fetch's records.
	parkTime = 200 * time.Millisecond
)

func growSegments(t *trial) {
	// A full index starts a segment for every batch. Odradek would postpone so many rolls by age.
	topic := t.createTopic("log", 1, "segment.index.bytes=12")
	oldest := time.Now().Add(-24 * time.Hour)
	timeOf := func(i int) time.Time { return oldest.Add(time.Duration(i) * rollGap) }
	t.step("write")
	t.pipeline(t.size, func(i int) []byte { return oneRecord(timeOf(i)) })
	t.await("segments", t.size, t.countSegments)
	t.step("read")
	t.each(t.size, func(c *conn, i int) {
		t.expect("as the first offset", i, c.firstOffsetFrom(topic, i))
	})
	t.step("search by time")
	for range scriptRounds {
		found := t.admin.listOffsets(topic, timeOf(t.size-1).UnixMilli())
		t.expect("as the last offset", t.size-1, first(found))
	}
	t.restartAnd(func() { t.awaitRecords(topic, t.size) })
	t.step("expire")
	t.admin.setConfig(kmsg.ConfigResourceTypeTopic, topic.names, "retention.ms", "1000")
	t.await("expired records", t.size, func() int {
		return first(t.admin.listOffsets(topic, earliest))
	})
}

// countSegments counts the segment files of the topic "log".
func (t *trial) countSegments() (n int) {
	files, err := os.ReadDir(filepath.Join(t.cluster.broker.DataDir(), "log-0"))
	t.check(err)
	for _, file := range files {
		if filepath.Ext(file.Name()) == ".log" {
			n++
		}
	}
	return n
}

// growKeys writes every key twice, and waits until compaction has removed the first values.
func growKeys(t *trial) {
	const batchRecords = 1000
	topic := t.createTopic("log", 1, rollConfig, "cleanup.policy=compact")
	written := time.Now().Add(-time.Hour)
	t.step("write")
	for range 2 {
		t.pipeline((t.size+batchRecords-1)/batchRecords, func(i int) []byte {
			b := batch.NewBuilder()
			for key := i * batchRecords; key < min((i+1)*batchRecords, t.size); key++ {
				encoded := binary.BigEndian.AppendUint64(nil, uint64(key))
				b.Append(kafka.Timestamp(written.UnixMilli()), encoded, encoded)
			}
			return b.Build()
		})
	}
	t.step("compact")
	t.admin.produce(topic, oneRecord(written.Add(rollGap)))
	t.await("removed records", t.size, func() int { return t.admin.firstOffsetFrom(topic, 0) })
}

func deepenPipeline(t *trial) {
	topic := t.createTopic("log", 1)
	records := oneRecord(time.Now())
	t.step("write")
	t.pipeline(t.size, func(int) []byte { return records })
	t.awaitRecords(topic, t.size)
}

// pipeline writes n batches to the topic "log" without waiting for responses in between.
func (t *trial) pipeline(n int, build func(i int) []byte) {
	c := t.dial()
	if !t.ok() {
		return
	}
	pipeline := rawconn.NewPipeline(c.raw, n)
	for i := 0; i < n && t.ok(); i++ {
		request := produceRequest("log", 0, build(i))
		request.TimeoutMillis = timeoutMillis
		t.check(pipeline.Queue(request, func(frame []byte) error {
			_, err := decodeChecked(request, frame)
			return err
		}))
	}
	t.check(pipeline.Close())
}

func widenRequests(t *trial) {
	topic := t.createWrittenTopic("wide", t.size)
	now := time.Now()
	t.step("produce")
	for range scriptRounds {
		t.admin.produce(topic, oneRecord(now))
	}
	t.step("fetch")
	for offset := range scriptRounds {
		response := call[kmsg.FetchResponse](t.admin, wideFetchRequest(topic, offset))
		t.expect("partitions with records", t.size, countFetched(response))
	}
	t.step("list offsets")
	for range scriptRounds {
		t.awaitRecords(topic, 1+scriptRounds)
		t.expect("found offsets", t.size, countEqual(t.admin.listOffsets(topic, now.UnixMilli()), 1))
	}
	t.step("delete records")
	deleted := kmsg.DeleteRecordsRequestTopic{Topic: "wide"}
	for _, index := range topic.indexes() {
		deleted.Partitions = append(deleted.Partitions,
			kmsg.DeleteRecordsRequestTopicPartition{Partition: index, Offset: 1})
	}
	t.admin.do(&kmsg.DeleteRecordsRequest{Version: 2, TimeoutMillis: timeoutMillis,
		Topics: []kmsg.DeleteRecordsRequestTopic{deleted}})
	t.expect("truncated logs", t.size, countEqual(t.admin.listOffsets(topic, earliest), 1))
}

// createWrittenTopic creates a topic with an old record in each partition. A broker with many
// partitions creates their files at the first write, which would otherwise count only at 10N.
func (t *trial) createWrittenTopic(name string, partitions int) topicSet {
	topic := t.createTopic(name, partitions)
	t.admin.produce(topic, oneRecord(time.Now().Add(-time.Hour)))
	return topic
}

// growFetchSessions acts as a consumer that crashes and restarts in a loop.
func growFetchSessions(t *trial) {
	topic := t.createTopic("wide", t.fixed(2000))
	request := wideFetchRequest(topic, 0)
	request.SessionEpoch = 0
	t.step("open")
	declined := 0
	for range t.size {
		c := t.dial()
		response := call[kmsg.FetchResponse](c, request)
		c.close()
		t.expect("partitions", topic.partitions, len(first(response.Topics).Partitions))
		if response.SessionID == 0 {
			declined++
		}
	}
	if declined > 0 {
		t.note = fmt.Sprintf("%s fetches were served without a session", formatCount(declined))
	}
}

func growLongPolls(t *trial) {
	topic := t.createTopic("log", 10)
	conns := t.connect(t.size)
	t.step("wait and wake")
	for offset := range scriptRounds {
		request := wideFetchRequest(topic, offset)
		request.MinBytes = 1
		request.MaxWaitMillis = timeoutMillis
		for _, c := range conns {
			c.send(request)
		}
		wait.Sleep(t.ctx, parkTime)
		t.admin.produce(topic, oneRecord(time.Now()))
		woken := 0
		for _, c := range conns {
			response, err := decodeChecked(request, c.receive(request))
			if t.check(err) && countFetched(response.(*kmsg.FetchResponse)) > 0 {
				woken++
			}
		}
		t.expect("responses with records", t.size, woken)
	}
}

func oneRecord(at time.Time) []byte { return withRecord(batch.NewBuilder(), at) }

func withRecord(b *batch.Builder, at time.Time) []byte {
	b.Append(kafka.Timestamp(at.UnixMilli()), []byte("key"), []byte("value"))
	return b.Build()
}

// produce writes a batch to every partition, in one request.
func (c *conn) produce(topics topicSet, records []byte) {
	c.do(wideProduceRequest(topics, records))
}

func wideProduceRequest(topics topicSet, records []byte) *kmsg.ProduceRequest {
	var partitions []kmsg.ProduceRequestTopicPartition
	for _, index := range topics.indexes() {
		partitions = append(partitions,
			kmsg.ProduceRequestTopicPartition{Partition: index, Records: records})
	}
	request := &kmsg.ProduceRequest{Version: 9, Acks: -1, TimeoutMillis: timeoutMillis}
	for _, name := range topics.names {
		request.Topics = append(request.Topics,
			kmsg.ProduceRequestTopic{Topic: name, Partitions: partitions})
	}
	return request
}

// wideFetchRequest returns a request without a session for all partitions of one topic.
func wideFetchRequest(topic topicSet, offset int) *kmsg.FetchRequest {
	var partitions []rawfetch.Partition
	for _, index := range topic.indexes() {
		partitions = append(partitions, rawfetch.Partition{
			Topic: topic.names[0], Index: index, Offset: int64(offset), BytesMax: 1 << 20})
	}
	request := rawfetch.Options{}.Request(partitions...)
	request.Version = 12
	return request
}

// countFetched counts the partitions with records in the response to a wideFetchRequest.
func countFetched(response *kmsg.FetchResponse) (n int) {
	for _, p := range first(response.Topics).Partitions {
		if rawfetch.HasBatch(p.RecordBatches) {
			n++
		}
	}
	return n
}

// firstOffsetFrom fetches one batch of a single partition, and returns its base offset or -1.
func (c *conn) firstOffsetFrom(topic topicSet, offset int) int {
	request := wideFetchRequest(topic, offset)
	request.MaxBytes = 1
	response := call[kmsg.FetchResponse](c, request)
	records := first(first(response.Topics).Partitions).RecordBatches
	if !rawfetch.HasBatch(records) {
		return -1
	}
	return int(batch.Batch(records).BaseOffset())
}

// listOffsets returns an offset for each partition, as a read_committed consumer sees it.
func (c *conn) listOffsets(topics topicSet, timestamp int64) (offsets []int) {
	var partitions []kmsg.ListOffsetsRequestTopicPartition
	for _, index := range topics.indexes() {
		partitions = append(partitions, kmsg.ListOffsetsRequestTopicPartition{
			Partition: index, CurrentLeaderEpoch: -1, Timestamp: timestamp})
	}
	request := &kmsg.ListOffsetsRequest{Version: 7, ReplicaID: -1, IsolationLevel: 1}
	for _, name := range topics.names {
		request.Topics = append(request.Topics,
			kmsg.ListOffsetsRequestTopic{Topic: name, Partitions: partitions})
	}
	for _, topic := range call[kmsg.ListOffsetsResponse](c, request).Topics {
		for _, p := range topic.Partitions {
			offsets = append(offsets, int(p.Offset))
		}
	}
	return offsets
}

// awaitRecords waits until every partition is served, and has the given last stable offset.
func (t *trial) awaitRecords(topics topicSet, count int) {
	// Wait for one partition first, because polling all of them would add to the broker's work.
	t.admin.listOffsets(topicSet{topics.names[len(topics.names)-1:], 1}, latest)
	t.await(fmt.Sprint("partitions that end at offset ", count), topics.total(), func() int {
		return countEqual(t.admin.listOffsets(topics, latest), count)
	})
}

func countEqual(values []int, want int) (n int) {
	for _, value := range values {
		if value == want {
			n++
		}
	}
	return n
}
