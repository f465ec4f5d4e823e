package admin

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Each case has the behaviours of brokers 1 to 3; see respond. Only broker 1 is a seed.
func TestDiagnose(t *testing.T) {
	for brokers, want := range map[string]OutageState{
		"leaderless dead paused":     OutageConfirmed,
		"blocking dead paused":       OutageConfirmed,
		"healthy dead paused":        NoOutage,
		"leaderless healthy healthy": NoOutage,
		"electing dead electing":     NoOutage,
		"denying dead dead":          OutageCheckDenied,
		"paused healthy healthy":     OutageUnknown,
		"dead dead dead":             OutageUnknown,
		"pausing dead dead":          OutageUnknown,
		"unsupported dead dead":      OutageUnknown,
	} {
		synctest.Test(t, func(t *testing.T) {
			var servers sync.WaitGroup
			defer servers.Wait()
			start := time.Now()
			dial := func(_ context.Context, _, address string) (net.Conn, error) {
				behaviour := strings.Fields(brokers)[address[len(address)-1]-'1']
				if behaviour == "dead" {
					return nil, syscall.ECONNREFUSED
				}
				client, server := net.Pipe()
				servers.Go(func() { serve(server, behaviour, start) })
				return client, nil
			}
			d := DiagnoseOutage(t.Context(), []kgo.Opt{kgo.SeedBrokers("b:1"), kgo.Dialer(dial),
				kgo.DisableClientMetrics()})
			named := strings.Contains(d.Summary(), "voters 2 (b:2) and 3 (b:3) are unreachable")
			if d.State != want || named != (want == OutageConfirmed) {
				t.Errorf("%s: got %+v, want state %d", brokers, d, want)
			}
		})
	}
}

// serve handles requests until the client closes the connection.
func serve(conn net.Conn, behaviour string, start time.Time) {
	for size := uint32(0); binary.Read(conn, binary.BigEndian, &size) == nil; {
		request := make([]byte, size)
		if _, err := io.ReadFull(conn, request); err != nil {
			return
		}
		key := kmsg.Key(binary.BigEndian.Uint16(request))
		response := respond(key, behaviour, time.Since(start))
		if response == nil {
			continue
		}
		response.SetVersion(int16(binary.BigEndian.Uint16(request[2:])))
		frame := request[:8] // ends with the correlation ID
		if response.IsFlexible() && key != kmsg.ApiVersions {
			frame = append(frame, 0)
		}
		frame = response.AppendTo(frame)
		binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
		conn.Write(frame)
	}
}

func respond(key kmsg.Key, behaviour string, elapsed time.Duration) kmsg.Response {
	switch {
	case behaviour == "paused", behaviour == "pausing" && elapsed > 0:
		return nil
	case key == kmsg.ApiVersions:
		r := &kmsg.ApiVersionsResponse{}
		for _, key := range []kmsg.Key{kmsg.Produce, kmsg.Metadata, kmsg.DescribeConfigs,
			kmsg.DescribeQuorum} {
			if key != kmsg.DescribeQuorum || behaviour != "unsupported" {
				r.ApiKeys = append(r.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: int16(key), MaxVersion: 2})
			}
		}
		return r
	case key == kmsg.Metadata:
		return &kmsg.MetadataResponse{Brokers: []kmsg.MetadataResponseBroker{
			{NodeID: 1, Host: "b", Port: 1}, {NodeID: 2, Host: "b", Port: 2},
			{NodeID: 3, Host: "b", Port: 3}}}
	case key == kmsg.DescribeConfigs:
		return &kmsg.DescribeConfigsResponse{Resources: []kmsg.DescribeConfigsResponseResource{{
			Configs: []kmsg.DescribeConfigsResponseResourceConfig{{Value: new("1@c:1,2@c:2,3@c:3")}}}}}
	case behaviour == "healthy", behaviour == "electing" && elapsed > 3*time.Second:
		return &kmsg.DescribeQuorumResponse{}
	case behaviour == "denying":
		return &kmsg.DescribeQuorumResponse{ErrorCode: kerr.ClusterAuthorizationFailed.Code}
	case behaviour == "leaderless", behaviour == "electing":
		return &kmsg.DescribeQuorumResponse{ErrorCode: kerr.RequestTimedOut.Code}
	}
	return nil
}
