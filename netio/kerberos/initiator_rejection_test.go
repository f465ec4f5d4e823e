package kerberos

import (
	"bytes"
	"context"
	"io"
	"net"
	"testing"
	"testing/iotest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/dev/testkit/suite"
)

type cannedConn struct {
	net.Conn
	response io.Reader
}

func (c cannedConn) Read(p []byte) (int, error) { return c.response.Read(p) }
func (cannedConn) Write(p []byte) (int, error)  { return len(p), nil }

// retriesAfter reports whether franz-go would retry after an error code for its first message.
func retriesAfter(t *testing.T, c *Client, mechanism string, version, code int16) bool {
	t.Helper()
	response := &kmsg.SASLAuthenticateResponse{Version: version, ErrorCode: code}
	header := make([]byte, 8)
	if response.IsFlexible() {
		header = append(header, 0)
	}
	sent := response.AppendTo(header)
	conn := suite.Must(c.Dialer(func(context.Context, string, string) (net.Conn, error) {
		return cannedConn{response: iotest.OneByteReader(bytes.NewReader(sent))}, nil
	})(t.Context(), "tcp", "broker:9092"))
	for _, request := range []kmsg.Request{&kmsg.SASLHandshakeRequest{Mechanism: mechanism},
		&kmsg.SASLAuthenticateRequest{Version: version}} {
		suite.Must(conn.Write(kmsg.NewRequestFormatter().AppendRequest(nil, request, 0)))
	}
	received, err := io.ReadAll(conn)
	if (err == nil) != bytes.Equal(received, sent) {
		t.Errorf("received %x of %x: %v", received, sent, err)
	}
	return kgo.IsRetryableBrokerErr(err)
}

func TestRejectionsAreRetriedOnlyAfterAnAcceptance(t *testing.T) {
	rejected := kerr.SaslAuthenticationFailed.Code
	for version := range int16(3) {
		k := startFakeKDC(t)
		c := k.client("")
		k.expect(t, c, "<nil>", login+" "+ticketRequest)
		for i, step := range []struct {
			pause    time.Duration
			code     int16
			retried  bool
			requests string
		}{
			{0, rejected, false, ticketRequest},
			{0, 0, false, ""},
			{0, kerr.IllegalSaslState.Code, false, ""},
			{0, rejected, true, ticketRequest},
			{rejectionGrace / 2, rejected, true, ""},
			{rejectionGrace / 2, rejected, false, ""},
			{0, 0, false, ""},
			{0, rejected, true, ticketRequest},
		} {
			k.advance(step.pause)
			if got := retriesAfter(t, c, "GSSAPI", version, step.code); got != step.retried {
				t.Errorf("version %d, step %d: retried is %t", version, i, got)
			}
			k.expect(t, c, "<nil>", step.requests)
		}
		if retriesAfter(t, c, "PLAIN", version, rejected) {
			t.Error("a wrong password is retried")
		}
	}
}

func TestOnlyAnUnreachableKDCIsRetried(t *testing.T) {
	k := startFakeKDC(t)
	for _, down := range []bool{false, true} {
		k.down.Store(down)
		err := authenticate(t.Context(), k.client("").Mechanism(), "unknown", "")
		if err == nil || kgo.IsRetryableBrokerErr(err) != down {
			t.Errorf("KDC down %t: %v", down, err)
		}
	}
}
