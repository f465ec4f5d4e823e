package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"odradek/core/batch"
	"odradek/core/kafka"
)

// Data directories written by earlier releases open without loss. For each, testdata/released holds
// one directory after a clean shutdown and one after a power loss, with the state that the broker
// reported before it stopped. released_make_test.go generates them.
func TestReleasedDirectoriesOpenWithoutLoss(t *testing.T) {
	for _, release := range []string{"0.1", "0.2", "0.3", "0.4", "0.5", "0.6"} {
		t.Run(release, func(t *testing.T) { checkReleasedDirectories(t, release) })
	}
}

func checkReleasedDirectories(t *testing.T, release string) {
	for _, state := range releasedStates {
		t.Run(state.name, func(t *testing.T) {
			path, last := filepath.Join(releasedDir, release, state.name), state.batches-1
			want, err := os.ReadFile(path + ".txt")
			if err != nil {
				t.Fatal(err)
			}
			dir := filepath.Join(t.TempDir(), "data")
			if err := unpack(path+".tar.gz", dir); err != nil {
				t.Fatal(err)
			}
			for _, start := range []string{"first", "second"} {
				b := startTestBrokerAt(t, dir, "127.0.0.1:0", keepOffsetsFlags...)
				if diff := cmp.Diff(string(want), snapshotOf(t, b.address)); diff != "" {
					t.Errorf("%s start (-released +now):\n%s", start, diff)
				}
				// Resend the idempotent producer's last batch. The broker must recognise it as a duplicate and
				// return its original offset.
				if offset := sendIdempotent(t, b.address, last); offset != int64(last) {
					t.Errorf("%s start: batch %d is at offset %d when sent again", start, last, offset)
				}
				b.stop(t)
			}
		})
	}
}

var releasedDir = filepath.Join("testdata", "released")

// releasedStates lists the directories and the idempotent producer's batch count in each.
var releasedStates = []struct {
	name    string
	batches int
}{{"stopped", 7}, {"lost-power", 10}}

// keepOffsetsFlags prevents the offsets of empty groups from expiring.
var keepOffsetsFlags = []string{"--offsets.retention.minutes", "2147483647"}

// The idempotent producer sends single-record batches. Producer state expires a day after the
// producer's last timestamp, so the timestamps are in the year 2200. This keeps the state in the
// saved directories valid whenever the test runs.
const (
	idempotentTopic = "idempotent"
	idempotentTime  = 7_258_118_400_000
)

// sendIdempotent sends one of the producer's batches and returns its offset.
func sendIdempotent(t *testing.T, address string, number int) (offset int64) {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.MaxVersions(kversion.V3_0_0()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	b := batch.NewBuilder().Producer(4711, 3, kafka.Sequence(number))
	b.Append(idempotentTime, []byte("once"), fmt.Append(nil, number))
	request := kmsg.NewPtrProduceRequest()
	request.Acks, request.TimeoutMillis = -1, 30_000
	request.Topics = []kmsg.ProduceRequestTopic{{Topic: idempotentTopic,
		Partitions: []kmsg.ProduceRequestTopicPartition{{Records: b.Build()}}}}
	response, err := request.RequestWith(t.Context(), client.SeedBrokers()[0])
	if err != nil {
		t.Fatal(err)
	}
	partition := response.Topics[0].Partitions[0]
	if err := kerr.ErrorForCode(partition.ErrorCode); err != nil {
		t.Fatal(err)
	}
	return partition.BaseOffset
}

// snapshotOf returns a broker's topics, configs, offsets, records and groups as sorted lines.
func snapshotOf(t *testing.T, address string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.DisableClientMetrics())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	s := &snapshot{ctx: ctx, admin: kadm.NewClient(client), address: address}
	if err := errors.Join(s.topics(), s.settings(), s.groups()); err != nil {
		t.Fatal(err)
	}
	slices.Sort(s.lines)
	return strings.Join(s.lines, "\n") + "\n"
}

type snapshot struct {
	ctx     context.Context
	admin   *kadm.Client
	address string
	names   []string
	lines   []string
}

func (s *snapshot) addLine(format string, args ...any) {
	s.lines = append(s.lines, fmt.Sprintf(format, args...))
}

func (s *snapshot) topics() error {
	all, err := s.admin.ListTopics(s.ctx)
	if err != nil {
		return err
	}
	s.names = all.Names()
	starts, err := s.admin.ListStartOffsets(s.ctx, s.names...)
	if err != nil {
		return err
	}
	ends, err := s.admin.ListEndOffsets(s.ctx, s.names...)
	if err != nil {
		return err
	}
	from := map[string]map[int32]kgo.Offset{}
	for _, topic := range all.Sorted() {
		s.addLine("%s: id %s, %d partitions", topic.Topic, topic.ID, len(topic.Partitions))
		from[topic.Topic] = map[int32]kgo.Offset{}
		for _, p := range topic.Partitions.Sorted() {
			start, _ := starts.Lookup(topic.Topic, p.Partition)
			end, _ := ends.Lookup(topic.Topic, p.Partition)
			s.addLine("%s-%d: offsets from %d to %d", topic.Topic, p.Partition, start.Offset, end.Offset)
			if start.Offset < end.Offset {
				from[topic.Topic][p.Partition] = kgo.NewOffset().At(start.Offset)
			}
		}
	}
	return s.records(from, ends)
}

// records reads partitions to their ends.
func (s *snapshot) records(from map[string]map[int32]kgo.Offset, ends kadm.ListedOffsets) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(s.address), kgo.DisableClientMetrics(),
		kgo.ConsumePartitions(from))
	if err != nil {
		return err
	}
	defer client.Close()
	for left := from; len(left) > 0; {
		fetches := client.PollFetches(s.ctx)
		if err := fetches.Err(); err != nil {
			return fmt.Errorf("with %v left to read: %w", left, err)
		}
		fetches.EachRecord(func(r *kgo.Record) {
			var headers []string
			for _, h := range r.Headers {
				headers = append(headers, fmt.Sprintf("%s=%s", h.Key, h.Value))
			}
			s.addLine("%s-%d@%06d: %q %q null %v %v, headers %q, time %d type %d, codec %d", r.Topic,
				r.Partition, r.Offset, r.Key, r.Value, r.Key == nil, r.Value == nil, headers,
				r.Timestamp.UnixMilli(), r.Attrs.TimestampType(), r.Attrs.CompressionType())
			if end, _ := ends.Lookup(r.Topic, r.Partition); r.Offset == end.Offset-1 {
				delete(left[r.Topic], r.Partition)
			}
		})
		maps.DeleteFunc(left, func(_ string, p map[int32]kgo.Offset) bool { return len(p) == 0 })
	}
	return nil
}

// settings records only explicit configs, because defaults may change between versions.
func (s *snapshot) settings() error {
	topicConfigs, err := s.admin.DescribeTopicConfigs(s.ctx, s.names...)
	if err != nil {
		return err
	}
	brokerConfigs, err := s.admin.DescribeBrokerConfigs(s.ctx, 1)
	if err != nil {
		return err
	}
	for _, resource := range slices.Concat(topicConfigs, brokerConfigs) {
		for _, c := range resource.Configs {
			if slices.Contains([]kmsg.ConfigSource{kmsg.ConfigSourceDynamicTopicConfig,
				kmsg.ConfigSourceDynamicBrokerConfig, kmsg.ConfigSourceDynamicDefaultBrokerConfig},
				c.Source) {
				s.addLine("settings of %q: %s=%s, %v", resource.Name, c.Key, c.MaybeValue(), c.Source)
			}
		}
	}
	return nil
}

func (s *snapshot) groups() error {
	groups, err := s.admin.DescribeGroups(s.ctx)
	if err != nil {
		return err
	}
	for _, g := range groups.Sorted() {
		s.addLine("group %s: %s of %s", g.Group, g.State, g.ProtocolType)
		offsets, err := s.admin.FetchOffsets(s.ctx, g.Group)
		if err != nil {
			return err
		}
		for _, o := range offsets.Sorted() {
			s.addLine("group %s: %s-%d at %d, epoch %d, metadata %q", g.Group, o.Topic, o.Partition, o.At,
				o.LeaderEpoch, o.Metadata)
		}
	}
	return nil
}
