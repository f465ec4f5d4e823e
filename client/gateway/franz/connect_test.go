package franz

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway"
	"odradek/dev/testkit/suite"
	"odradek/netio/wait"
	"odradek/node/nodetest"
)

func wantText(t *testing.T, what string, err error, want string) {
	t.Helper()
	if strings.Count(fmt.Sprint(err), want) != 1 {
		t.Errorf("%s: got %v, want %q once", what, err, want)
	}
}

// listen passes each connection to serve, closes it afterwards, and returns the address.
func listen(t *testing.T, serve func(*net.TCPConn)) []string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	suite.NoError(t, err)
	t.Cleanup(func() { listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				serve(conn.(*net.TCPConn))
			}()
		}
	}()
	return []string{listener.Addr().String()}
}

func forward(front net.Conn, address string) {
	if back, err := net.Dial("tcp", address); err == nil {
		go func() {
			defer back.Close()
			io.Copy(back, front)
		}()
		io.Copy(front, back)
	}
}

func TestProxyWithoutBrokerIsRetriable(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	secure, trust, guest := startSecure(t)
	var calls sync.WaitGroup
	for broker, security := range map[string][]kgo.Opt{
		nodetest.Start(t).Addr(1): nil, secure[0]: {trust, guest},
	} {
		for name, c := range map[string]struct {
			serve   func(*net.TCPConn)
			timeout time.Duration
			remedy  string
		}{
			"closes": {func(*net.TCPConn) {}, requestTimeout, "either the broker is not up yet"},
			"resets": {func(c *net.TCPConn) {
				c.Read(make([]byte, 1))
				c.SetLinger(0)
			}, requestTimeout, "either the broker is not up yet"},
			"is silent": {func(c *net.TCPConn) { io.Copy(io.Discard, c) }, time.Second, brokerRemedy},
		} {
			var up atomic.Bool
			proxy := listen(t, func(conn *net.TCPConn) {
				if up.Load() {
					forward(conn, broker)
				} else {
					c.serve(conn)
				}
			})
			g := open(t.Context(), t, proxy,
				append(security, kgo.RequestTimeoutOverhead(c.timeout), kgo.DialTimeout(c.timeout))...)
			calls.Go(func() {
				_, err := g.CountBrokers()
				wantText(t, name, err, c.remedy)
				if !gateway.Retriable(err) {
					t.Errorf("%s: got %v, want a retriable error", name, err)
				}
				up.Store(true)
				wantError(t, name, wait.Retry(t.Context(), time.Second/10, time.Minute, gateway.Retriable,
					func() error {
						_, err := g.CountBrokers()
						return err
					}), nil)
			})
		}
	}
	calls.Wait()
}

func TestTLSAlertIsPermanent(t *testing.T) {
	t.Parallel()
	seeds := listen(t, func(c *net.TCPConn) { tls.Server(c, &tls.Config{}).Handshake() })
	_, err := open(t.Context(), t, seeds, kgo.DialTLS()).CountBrokers()
	wantError(t, "CountBrokers", err, gateway.ErrAuthentication)
}

func TestReplicationFactorRemedy(t *testing.T) {
	t.Parallel()
	err := open(t.Context(), t, nodetest.Start(t).Addrs()).
		CreateTopics([]gateway.TopicSpec{{Name: "new", Partitions: 1, ReplicationFactor: 3}})
	if wantText(t, "CreateTopics", err, "start more brokers"); !gateway.Retriable(err) {
		t.Errorf("CreateTopics: got %v, want a retriable error", err)
	}
}
