package bridge

import (
	"bufio"
	"net"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/dev/testkit/suite"
)

func TestActivity(t *testing.T) {
	connected(t, func(t *testing.T, c *Cluster, p *Process, conn net.Conn) {
		in := bufio.NewReader(conn)
		send := func(request kmsg.Request) { suite.Must(conn.Write(frameOf(request, 0))) }
		expect := func(after time.Duration, want string) {
			t.Helper()
			suite.NoError(t, c.Wait(t.Context(), after, nil))
			c.Do(func() {
				if got := p.Activity(); got != want {
					t.Errorf("got %q, want %q", got, want)
				}
			})
		}
		expect(time.Second, "has sent no request")

		send(&kmsg.MetadataRequest{Version: 4})
		suite.Must(readFrame(in))
		send(&kmsg.FetchRequest{Version: 4, ReplicaID: -1, MaxWaitMillis: 5000, MinBytes: 1,
			Topics: []kmsg.FetchRequestTopic{{Topic: "t",
				Partitions: []kmsg.FetchRequestTopicPartition{{PartitionMaxBytes: 1}}}}})
		expect(4*time.Second, "only sends Fetch and Metadata")
		suite.Must(readFrame(in))
		expect(10500*time.Millisecond, "is silent; its last request was Fetch, 14s ago")

		for range 2 {
			send(produceRequest(7))
			suite.Must(readFrame(in))
		}
		expect(time.Second, "repeats Produce to broker-1, which fails with INVALID_REQUIRED_ACKS")

		var resume func()
		c.Do(func() { resume = c.Nodes[0].Pause() })
		send(&kmsg.MetadataRequest{Version: 4})
		expect(3500*time.Millisecond, "has waited 3s for broker-1 to respond to Metadata")
		c.Do(resume)

		conn.Close()
		expect(lately, "has no connection")
		c.Do(p.End)
		expect(time.Second, "")
	})
}
