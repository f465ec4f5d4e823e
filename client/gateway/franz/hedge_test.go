package franz

import (
	"context"
	"encoding/binary"
	"io"
	"log/slog"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway"
	"odradek/dev/testkit/suite"
)

// Broker 1 leads the partition and coordinates the group. Broker 3 fails. The time is virtual.
func TestUnrelatedBrokerDoesNotBlockCalls(t *testing.T) {
	partitions := []gateway.TopicPartition{events}
	all := map[string]func(*Gateway) error{
		"describe": func(g *Gateway) error {
			_, err := g.DescribeTopics([]string{events.Topic})
			return err
		},
		"list offsets": func(g *Gateway) error {
			_, err := g.ListOffsets(gateway.HighWatermark, partitions)
			return err
		},
		"peek offsets": func(g *Gateway) error {
			_, err := g.PeekOffsets("group", partitions)
			return err
		},
		"delete records": func(g *Gateway) error {
			return g.DeleteRecords([]gateway.Offset{{TopicPartition: events}})
		},
	}
	for name, call := range all {
		for fault, rejects := range map[string]bool{"silent": false, "refusing": true} {
			t.Run(name+"/"+fault, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					if wait := longestCall(t, rejects, call); wait > time.Second {
						t.Errorf("a call took %v", wait)
					}
				})
			})
		}
	}
}

// longestCall repeats a call before and after the failure of broker 3.
func longestCall(t *testing.T, rejects bool, call func(*Gateway) error) (longest time.Duration) {
	var failed atomic.Bool
	dial := func(_ context.Context, _, address string) (net.Conn, error) {
		down := func() bool { return address == "b:3" && failed.Load() }
		if rejects && down() {
			return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
		}
		client, server := net.Pipe()
		go serveFake(server, down, rejects)
		return client, nil
	}
	g, err := New(t.Context(), slog.New(slog.DiscardHandler),
		kgo.SeedBrokers("b:1", "b:2", "b:3"), kgo.Dialer(dial))
	suite.NoError(t, err)
	defer g.Close()
	for i := range 40 {
		failed.Store(i >= 10)
		start := time.Now()
		suite.NoError(t, call(g))
		longest = max(longest, time.Since(start))
		suite.NoError(t, g.Sleep(adminCacheAge))
	}
	return longest
}

// serveFake responds to requests. While it is down, it ignores them or closes the connection.
func serveFake(conn net.Conn, down func() bool, rejects bool) {
	defer conn.Close()
	for size := uint32(0); binary.Read(conn, binary.BigEndian, &size) == nil; {
		request := make([]byte, size)
		if _, err := io.ReadFull(conn, request); err != nil || (rejects && down()) {
			return
		}
		if down() {
			continue
		}
		key := kmsg.Key(binary.BigEndian.Uint16(request))
		response := fakeResponse(key)
		response.SetVersion(int16(binary.BigEndian.Uint16(request[2:])))
		frame := request[:8] // ends with the correlation ID
		if response.IsFlexible() && key != kmsg.ApiVersions {
			frame = append(frame, 0)
		}
		frame = response.AppendTo(frame)
		binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
		if _, err := conn.Write(frame); err != nil {
			return
		}
	}
}

func fakeResponse(key kmsg.Key) kmsg.Response {
	switch key {
	case kmsg.ApiVersions:
		r := &kmsg.ApiVersionsResponse{}
		for key, version := range map[kmsg.Key]int16{kmsg.Produce: 7, kmsg.Metadata: 12,
			kmsg.ListOffsets: 7, kmsg.OffsetFetch: 7, kmsg.FindCoordinator: 3, kmsg.DeleteRecords: 2} {
			r.ApiKeys = append(r.ApiKeys,
				kmsg.ApiVersionsResponseApiKey{ApiKey: key.Int16(), MaxVersion: version})
		}
		return r
	case kmsg.Metadata:
		r := &kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{{Topic: new(events.Topic),
			TopicID: [16]byte{1}, Partitions: []kmsg.MetadataResponseTopicPartition{{Leader: 1}}}}}
		for id := int32(1); id <= 3; id++ {
			r.Brokers = append(r.Brokers, kmsg.MetadataResponseBroker{NodeID: id, Host: "b", Port: id})
		}
		return r
	case kmsg.FindCoordinator:
		return &kmsg.FindCoordinatorResponse{NodeID: 1, Host: "b", Port: 1}
	case kmsg.ListOffsets:
		return &kmsg.ListOffsetsResponse{Topics: []kmsg.ListOffsetsResponseTopic{
			{Topic: events.Topic, Partitions: make([]kmsg.ListOffsetsResponseTopicPartition, 1)}}}
	case kmsg.OffsetFetch:
		return &kmsg.OffsetFetchResponse{Topics: []kmsg.OffsetFetchResponseTopic{
			{Topic: events.Topic, Partitions: make([]kmsg.OffsetFetchResponseTopicPartition, 1)}}}
	}
	return key.Response()
}
