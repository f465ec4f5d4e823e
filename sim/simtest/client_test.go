package simtest

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
)

// machine is a Cluster or an Instance.
type machine interface {
	Addrs() []string
	Dial(network, address string) (net.Conn, error)
}

// call sends a request of a version without tagged fields to the first broker. Unlike a real
// client, it needs no build tag.
func call[R kmsg.Response](m machine, request kmsg.Request) (R, error) {
	response := request.ResponseKind().(R)
	conn, err := m.Dial("tcp", m.Addrs()[0])
	if err != nil {
		return response, err
	}
	defer conn.Close()
	if _, err := conn.Write(kmsg.NewRequestFormatter().AppendRequest(nil, request, 1)); err != nil {
		return response, err
	}
	var header struct{ Length, CorrelationID int32 }
	if err := binary.Read(conn, binary.BigEndian, &header); err != nil {
		return response, err
	}
	body := make([]byte, header.Length-4)
	if _, err := io.ReadFull(conn, body); err != nil {
		return response, err
	}
	return response, response.ReadFrom(body)
}

func ping(m machine) error {
	_, err := call[*kmsg.MetadataResponse](m, &kmsg.MetadataRequest{Version: 4})
	return err
}

func fetch(m machine, offset int64) ([]byte, error) {
	partition := kmsg.FetchRequestTopicPartition{FetchOffset: offset, PartitionMaxBytes: 1 << 20}
	response, err := call[*kmsg.FetchResponse](m, &kmsg.FetchRequest{Version: 4, ReplicaID: -1,
		MaxWaitMillis: 200, MinBytes: 1, MaxBytes: 1 << 20, Topics: []kmsg.FetchRequestTopic{
			{Topic: "in", Partitions: []kmsg.FetchRequestTopicPartition{partition}}}})
	if err != nil {
		return nil, err
	}
	result := response.Topics[0].Partitions[0]
	return result.RecordBatches, kerr.ErrorForCode(result.ErrorCode)
}

func produce(m machine, topic string, from batch.Batch) error {
	b := batch.NewBuilder()
	for records := from.Records(batch.Limits{}); records.Next(); {
		r := records.Record()
		b.Append(kafka.Timestamp(time.Now().UnixMilli()), r.Key, r.Value, r.Headers...)
	}
	response, err := call[*kmsg.ProduceResponse](m, &kmsg.ProduceRequest{Version: 7, Acks: -1,
		TimeoutMillis: 1000, Topics: []kmsg.ProduceRequestTopic{
			{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: b.Build()}}}}})
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
}

// copier copies one partition on a single broker. It saves its position in a fake database, before
// or after it writes the output.
func copier(savesFirst bool) Pipeline {
	var position atomic.Int64
	app := func(ctx context.Context, in *Instance) error {
		in.Annotate("resumes at offset %d", position.Load())
		for ctx.Err() == nil {
			data, err := fetch(in, position.Load())
			if err != nil {
				return err
			}
			if len(data) == 0 {
				continue
			}
			b, _, err := batch.Next(data)
			if err != nil {
				return err
			}
			if savesFirst {
				position.Store(int64(b.NextOffset()))
			}
			if err := produce(in, "out", b); err != nil {
				return err
			}
			position.Store(int64(b.NextOffset()))
		}
		return nil
	}
	return Pipeline{App: app, Instances: 1, Input: "in", Output: "out", Partitions: 1,
		Duration: time.Second, Timeout: 2 * time.Second, Settle: time.Second}
}

// idle is an application that connects, and then waits for its end.
func idle(ctx context.Context, in *Instance) error {
	if err := ping(in); err != nil {
		return err
	}
	<-ctx.Done()
	return nil
}

// elapse waits on virtual time.
func elapse(d time.Duration) { <-time.After(d) }
