package source

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway/franz"
	"odradek/client/rawfetch"
)

const (
	// discoveryInterval bounds the time to notice that a topic has been created.
	discoveryInterval = 3 * time.Second
	// deniedInterval separates the attempts to read a topic without an ACL. Brokers log each one.
	deniedInterval = time.Minute
	signalsPerPoll = 100
)

// signalTopic reads the records with certain keys from a topic, which need not exist.
type signalTopic struct {
	*kgo.Client
	name    string
	keys    []string
	retryAt time.Time // set while the topic is not read for lack of an ACL
}

// openSignalTopic starts reading at an offset of each partition.
func openSignalTopic(options []kgo.Opt, name string, from kgo.Offset, keys ...string) (
	*signalTopic, error,
) {
	client, err := franz.NewClient(append(slices.Clip(options), kgo.ConsumeTopics(name),
		kgo.ConsumeResetOffset(from), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.KeepRetryableFetchErrors(), kgo.DefaultProduceTopic(name),
		kgo.WithDecompressor(rawfetch.Decompressor()),
		kgo.MetadataMinAge(time.Second), kgo.MetadataMaxAge(discoveryInterval))...)
	if err != nil {
		return nil, err
	}
	return &signalTopic{Client: client, name: name, keys: keys}, nil
}

// poll returns the records that have arrived, and any permanent error, without waiting.
func (t *signalTopic) poll() (records []*kgo.Record, failure error) {
	if !t.retryAt.IsZero() && time.Now().After(t.retryAt) {
		t.retryAt = time.Time{}
		t.AddConsumeTopics(t.name)
	}
	//lint:ignore SA1012 a nil context makes the call return immediately
	fetches := t.PollRecords(nil, signalsPerPoll)
	fetches.EachError(func(_ string, _ int32, err error) {
		if errors.Is(err, kerr.UnknownTopicID) { // it has been deleted, and may be created again
			t.PurgeTopicsFromClient(t.name)
			t.AddConsumeTopics(t.name)
		} else if errors.Is(err, kerr.TopicAuthorizationFailed) {
			t.PurgeTopicsFromClient(t.name)
			t.retryAt, failure = time.Now().Add(deniedInterval), err
		} else if cause, ok := errors.AsType[*kerr.Error](err); ok && !cause.Retriable {
			failure = err
		} else if bad, ok := rawfetch.AsBatchError(err); ok {
			failure = fmt.Errorf("cannot decode offset %d: %w; no later signal is read until you "+
				"recreate the topic", bad.First, bad.Err)
		}
	})
	fetches.EachRecord(func(r *kgo.Record) {
		matches := func(key string) bool { return string(r.Key) == key || string(r.Key) == `"`+key+`"` }
		if slices.ContainsFunc(t.keys, matches) {
			records = append(records, r)
		}
	})
	return records, failure
}

// signalCursor identifies the records of a signal topic that have been processed. A topic is read
// from its beginning, and timestamps reveal the records of a recreated one.
type signalCursor struct {
	// Since excludes the records before a time, in milliseconds.
	Since int64 `json:"since,omitempty"`
	// Partitions has the last offset and the highest timestamp of each partition.
	Partitions map[int32][2]int64 `json:"partitions,omitempty"`
}

// advance moves the cursor past a record, and returns false if it was already.
func (c *signalCursor) advance(r *kgo.Record) bool {
	last, known := c.Partitions[r.Partition]
	millis := r.Timestamp.UnixMilli()
	if millis < c.Since || known && r.Offset <= last[0] && millis <= last[1] {
		return false
	}
	if c.Partitions == nil {
		c.Partitions = map[int32][2]int64{}
	}
	c.Partitions[r.Partition] = [2]int64{r.Offset, max(millis, last[1])}
	return true
}

// String returns the cursor as JSON.
func (c *signalCursor) String() string {
	text, _ := json.Marshal(c) // cannot fail for these types
	return string(text)
}
