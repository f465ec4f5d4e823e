package bridge

import (
	"bufio"
	"encoding/binary"
	"io"
	"net"
	"reflect"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/wire"
	"odradek/dev/testkit/suite"
)

const injectedCode = kafka.ErrNotEnoughReplicas

func failWhen(c *Cluster, selected func(*Exchange) bool) {
	c.Do(func() {
		c.Observe(Observer{Intercept: func(x *Exchange) {
			if selected(x) {
				x.Fail(injectedCode)
			}
		}})
	})
}

// receive returns the correlation ID and the first error code of the next response.
func receive(t *testing.T, in *bufio.Reader, request kmsg.Request) (int, kafka.ErrorCode) {
	frame := suite.Must(readFrame(in))
	x := Exchange{Request: request}
	suite.NoError(t, x.decodeResponse(frame))
	id := binary.BigEndian.Uint32(frame[lengthBytes:])
	return int(id), firstError(reflect.ValueOf(x.Response).Elem())
}

func TestInjectedErrorsKeepTheirTurn(t *testing.T) {
	connected(t, func(t *testing.T, c *Cluster, _ *Process, conn net.Conn) {
		const before, after = 1, 3
		failWhen(c, func(x *Exchange) bool {
			return x.correlationID == before || (x.correlationID == after && x.Response != nil)
		})
		// The first request is of an API that the bridge does not decode, and takes a while.
		requests := []kmsg.Request{&kmsg.CreateTopicsRequest{Version: 4, TimeoutMillis: 1000,
			Topics: []kmsg.CreateTopicsRequestTopic{{Topic: "u", NumPartitions: 1, ReplicationFactor: 1}}}}
		for range 4 {
			requests = append(requests, produceRequest(-1))
		}
		for i, request := range requests {
			suite.Must(conn.Write(frameOf(request, i)))
		}
		in := bufio.NewReader(conn)
		for i, want := range []kafka.ErrorCode{0, injectedCode, 0, injectedCode, 0} {
			if id, code := receive(t, in, requests[i]); id != i || code != want {
				t.Errorf("response %d has correlation ID %d and %v", i, id, code)
			}
		}
		c.Do(func() {
			if _, end, _ := c.LogEnd("t", 0); end != 3 {
				t.Errorf("the log has %d records, want 3", end)
			}
		})
	})
}

func TestInjectedErrorInEveryVersion(t *testing.T) {
	produce := produceRequest(-1).(*kmsg.ProduceRequest)
	produce.Topics[0].Partitions[0].Records = nil
	fetch := kmsg.NewPtrFetchRequest()
	fetch.Topics = []kmsg.FetchRequestTopic{{Topic: "t",
		Partitions: []kmsg.FetchRequestTopicPartition{kmsg.NewFetchRequestTopicPartition()}}}
	requests := []kmsg.Request{
		produce, fetch,
		&kmsg.OffsetCommitRequest{Topics: []kmsg.OffsetCommitRequestTopic{{Topic: "t",
			Partitions: make([]kmsg.OffsetCommitRequestTopicPartition, 1)}}},
		&kmsg.TxnOffsetCommitRequest{Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: "t",
			Partitions: make([]kmsg.TxnOffsetCommitRequestTopicPartition, 1)}}},
		&kmsg.EndTxnRequest{}, &kmsg.SyncGroupRequest{}, &kmsg.ShareFetchRequest{},
		&kmsg.ShareAcknowledgeRequest{}, &kmsg.ConsumerGroupHeartbeatRequest{},
		&kmsg.ShareGroupHeartbeatRequest{}, &kmsg.StreamsGroupHeartbeatRequest{},
	}
	connected(t, func(t *testing.T, c *Cluster, _ *Process, conn net.Conn) {
		failWhen(c, func(*Exchange) bool { return true })
		in := bufio.NewReader(conn)
		for _, request := range requests {
			api, _ := wire.Lookup(request.Key())
			for version := api.ServedFrom; version <= api.Max; version++ {
				request.SetVersion(version)
				suite.Must(conn.Write(frameOf(request, 0)))
				if _, code := receive(t, in, request); code != injectedCode {
					t.Errorf("%s v%d: got %v", api.Name, version, code)
				}
			}
		}
	})
}

func TestInjectedErrorClosesTheConnectionWithoutAcks(t *testing.T) {
	connected(t, func(t *testing.T, c *Cluster, _ *Process, conn net.Conn) {
		failWhen(c, func(*Exchange) bool { return true })
		suite.Must(conn.Write(frameOf(produceRequest(0), 0)))
		_, err := conn.Read(make([]byte, 1))
		suite.NoError(t, c.Wait(t.Context(), time.Second, nil))
		c.Do(func() {
			if _, end, _ := c.LogEnd("t", 0); err != io.EOF || end != 0 {
				t.Errorf("got %v, and %d records in the log", err, end)
			}
		})
	})
}
