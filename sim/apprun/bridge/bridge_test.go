package bridge

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
)

// connected runs a test in a bubble, with one broker, the topic "t" and a client's connection.
func connected(t *testing.T, test func(*testing.T, *Cluster, *Process, net.Conn)) {
	synctest.Test(t, func(t *testing.T) {
		c := suite.Must(Start(Config{Seed: 1, Nodes: 1, Record: true}))
		defer func() {
			if failure := c.Close().Failure; failure != nil {
				t.Error(failure, failure.Detail)
			}
		}()
		suite.NoError(t, c.CreateTopic(t.Context(), "t", 1))
		var p *Process
		c.Do(func() { p = c.StartProcess("client") })
		test(t, c, p, suite.Must(p.DialContext(t.Context(), "tcp", "broker-1:9092")))
	})
}

const valueBytes = 512 << 10

func frameOf(request kmsg.Request, correlationID int) []byte {
	return kmsg.NewRequestFormatter().AppendRequest(nil, request, int32(correlationID))
}

func produceRequest(acks int16) kmsg.Request {
	b := batch.NewBuilder()
	b.Append(kafka.Timestamp(time.Now().UnixMilli()), nil, make([]byte, valueBytes))
	return &kmsg.ProduceRequest{Version: 7, Acks: acks, TimeoutMillis: 1000,
		Topics: []kmsg.ProduceRequestTopic{{Topic: "t",
			Partitions: []kmsg.ProduceRequestTopicPartition{{Records: b.Build()}}}}}
}

func TestPausedBrokerBlocksTheWriter(t *testing.T) {
	connected(t, func(t *testing.T, c *Cluster, _ *Process, conn net.Conn) {
		const requests = 30
		var resume func()
		c.Do(func() { resume = c.Nodes[0].Pause() })
		var written atomic.Int32
		go func() {
			defer conn.Close()
			for i := range requests {
				suite.Must(conn.Write(frameOf(produceRequest(0), i)))
				written.Add(1)
			}
		}()
		suite.NoError(t, c.Wait(t.Context(), time.Second, nil))
		if bytes := written.Load() * valueBytes; bytes > 5*bufferBytes {
			t.Errorf("the bridge has accepted %d bytes", bytes)
		}
		c.Do(resume)
		suite.NoError(t, c.Await(t.Context(), time.Minute, func() bool {
			_, end, _ := c.LogEnd("t", 0)
			return end == requests && len(c.links) == 0
		}))
	})
}

func TestSlowReaderBlocksTheBroker(t *testing.T) {
	connected(t, func(t *testing.T, c *Cluster, _ *Process, conn net.Conn) {
		const requests = 300 // more than the timeline holds
		in := bufio.NewReader(conn)
		suite.Must(conn.Write(frameOf(produceRequest(-1), 0)))
		suite.Must(readFrame(in))
		fetch := &kmsg.FetchRequest{Version: 4, ReplicaID: -1, MaxBytes: 1 << 20,
			Topics: []kmsg.FetchRequestTopic{{Topic: "t",
				Partitions: []kmsg.FetchRequestTopicPartition{{PartitionMaxBytes: 1 << 20}}}}}
		for i := range requests {
			suite.Must(conn.Write(frameOf(fetch, i)))
		}
		suite.NoError(t, c.Wait(t.Context(), 2*time.Second, nil))
		c.Do(func() {
			l := c.links[0]
			if bytes := l.arrived.size() + l.socket.responses.size(); bytes > 2*bufferBytes {
				t.Errorf("the bridge holds %d bytes", bytes)
			}
		})
		for i := range requests {
			frame := suite.Must(readFrame(in))
			if id := binary.BigEndian.Uint32(frame[lengthBytes:]); int(id) != i || len(frame) < valueBytes {
				t.Fatalf("response %d has correlation ID %d and %d bytes", i, id, len(frame))
			}
		}
		c.Do(func() {
			if c.TimelineEnd() == 0 || c.recorder.payloadBytes > recordedBytesMax+8*bufferBytes {
				t.Errorf("the recording continues after %d bytes", c.recorder.payloadBytes)
			}
		})
	})
}

func TestCrashesCloseAndRefuse(t *testing.T) {
	for name, crash := range map[string]func(*Cluster, *Process){
		"client": func(_ *Cluster, p *Process) { p.End() },
		"broker": func(c *Cluster, _ *Process) {
			c.Nodes[0].KeepDown()
			c.Nodes[0].Kill()
		},
	} {
		connected(t, func(t *testing.T, c *Cluster, p *Process, conn net.Conn) {
			c.Do(func() { crash(c, p) })
			_, readErr := conn.Read(make([]byte, 1))
			_, writeErr := conn.Write([]byte{0})
			_, dialErr := p.DialContext(t.Context(), "tcp", "broker-1:9092")
			if readErr != io.EOF || !errors.Is(writeErr, syscall.EPIPE) ||
				!errors.Is(dialErr, syscall.ECONNREFUSED) {
				t.Errorf("after a crash of the %s: %v; %v; %v", name, readErr, writeErr, dialErr)
			}
		})
	}
}

func TestMalformedInputClosesTheConnection(t *testing.T) {
	for _, input := range []string{
		"\x16\x03\x01\x02\x00", // TLS
		"\x00\x00\x00\x00",
		"\x00\x00\x00\x0c\x00\x00\x00\x07\x00\x00\x00\x01\xff\xff\x7f\xff", // a truncated Produce
	} {
		connected(t, func(t *testing.T, _ *Cluster, _ *Process, conn net.Conn) {
			suite.NoError(t, conn.SetDeadline(time.Now().Add(time.Second)))
			suite.Must(io.WriteString(conn, input))
			if _, err := conn.Read(make([]byte, 1)); err != io.EOF {
				t.Errorf("after %q: %v", input, err)
			}
		})
	}
}

func TestInvalidSettings(t *testing.T) {
	for setting, want := range map[string]string{
		"num.partitions":        "NAME=VALUE",
		"num.partitions=many":   "broker setting num.partitions",
		"num.partition=3":       "num.partitions",
		"listeners=X://:1":      "the simulator chooses",
		"ssl.client.auth=false": "no TLS",
	} {
		_, err := Start(Config{Nodes: 3, Settings: []string{setting}})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", setting, err, want)
		}
	}
}
