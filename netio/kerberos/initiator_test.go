package kerberos

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/netio/wait"
)

const login, ticketRequest = "krbtgt/A@A", "kafka/broker@A"

// expect authenticates to the host broker, and checks the outcome and the requests to the KDC.
func (k *fakeKDC) expect(t *testing.T, c *Client, outcome, requests string) {
	t.Helper()
	expectError(t, authenticate(t.Context(), c.Mechanism(), "broker", k.keytab()), outcome)
	if got := k.takeRequests(); got != requests {
		t.Fatalf("the KDC received %q, want %q", got, requests)
	}
}

func TestWaitingConnectionsShareOneExchange(t *testing.T) {
	k := startFakeKDC(t)
	c := k.client("")
	frozen := k.now()
	c.now = func() time.Time { return frozen }
	for _, step := range []struct{ host, outcome, requests string }{
		{"broker", "<nil>", login + " " + ticketRequest},
		{"other", "does not know this service principal", "kafka/other@A"},
	} {
		var connections sync.WaitGroup
		errs := make([]error, 20)
		for i := range errs {
			connections.Go(func() {
				errs[i] = authenticate(t.Context(), c.Mechanism(), step.host, k.keytab())
			})
		}
		connections.Wait()
		for _, err := range errs {
			expectError(t, err, step.outcome)
		}
		if got := k.takeRequests(); got != step.requests {
			t.Errorf("the KDC received %q, want %q", got, step.requests)
		}
	}
}

func TestTicketsOutlastAnOutage(t *testing.T) {
	k := startFakeKDC(t)
	c := k.client("")
	k.expect(t, c, "<nil>", login+" "+ticketRequest)
	k.advance(20 * time.Minute)
	k.expect(t, c, "<nil>", "")
	k.advance(20 * time.Minute)
	k.expect(t, c, "<nil>", login+" "+ticketRequest)
	k.down.Store(true)
	k.advance(55 * time.Minute)
	k.expect(t, c, "<nil>", "")
	k.advance(10 * time.Minute)
	k.expect(t, c, "no KDC responded for realm A", "")
	k.down.Store(false)
	k.advance(retryPause)
	k.expect(t, c, "<nil>", login+" "+ticketRequest)
}

func TestNewKeysAreAdopted(t *testing.T) {
	k := startFakeKDC(t)
	c := k.client("")
	k.expect(t, c, "<nil>", login+" "+ticketRequest)

	k.setKey("kafka/broker@A", 2)
	k.exportKeys()
	k.expect(t, c, "the ticket is for another key", "")
	k.advance(2 * retryPause)
	k.expect(t, c, "<nil>", ticketRequest)

	k.setKey("krbtgt/A@A", 2)
	c.Rejected("broker:9092")
	k.expect(t, c, "<nil>", ticketRequest+" "+login+" "+ticketRequest)

	k.setKey("alice@A", 2)
	k.advance(2 * time.Hour)
	k.expect(t, c, "export the keytab again", login)
	k.exportKeys()
	k.advance(retryPause)
	k.expect(t, c, "<nil>", login+" "+ticketRequest)
}

func TestRenewReplacesTicketsAndReportsFailures(t *testing.T) {
	k := startFakeKDC(t)
	c := k.client("")
	reports := make(chan error, 100)
	m := c.RenewingMechanism(func(err error) { reports <- err }).(*renewing)
	defer m.Close()
	suite.MustSucceed(authenticate(t.Context(), m, "broker", k.keytab()))
	first, _ := c.held("broker")
	k.advance(31 * time.Minute)
	wait.Until(t.Context(), time.Millisecond, func() bool {
		c.wake()
		held, _ := c.held("broker")
		return held != first
	})
	k.down.Store(true)
	k.advance(50 * time.Minute) // The first ticket has expired.
	suite.MustSucceed(authenticate(t.Context(), m, "broker", k.keytab()))
	if err := <-reports; !errors.Is(err, ErrUnreachable) {
		t.Error(err)
	}
	if m.Close(); c.renewers.Load() != 0 {
		t.Error("Renew still runs")
	}
}

func TestSilentKDC(t *testing.T) {
	t.Parallel()
	silent := suite.Must(net.Listen("tcp", "127.0.0.1:0"))
	defer silent.Close()
	k := startFakeKDC(t)
	c := k.client("[realms]\nA={\nkdc=" + silent.Addr().String() + "\n}")
	k.expect(t, c, "<nil>", login+" "+ticketRequest)
	if got := suite.Must(c.endpoints(t.Context(), "A", 100))[0].address; got != k.address {
		t.Errorf("the next request goes to %s first", got)
	}
	k.down.Store(true)
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	expectError(t, authenticate(ctx, c.Mechanism(), "other", ""), "no KDC responded")

	c.turn <- struct{}{} // as if another connection were waiting for the KDC
	c.Rejected("broker")
	k.expect(t, c, "<nil>", "")
	expectError(t, authenticate(ctx, c.Mechanism(), "other", ""), "waiting for the KDC")
}

func TestKDCFromDNS(t *testing.T) {
	k := startFakeKDC(t)
	c := k.client("")
	c.conf.Realms = nil
	k.expect(t, c, "none was found", "")
	k.advance(retryPause)
	c.resolver = fakeDNS{"_kerberos._tcp.A.": k.address}
	k.expect(t, c, "<nil>", login+" "+ticketRequest)
}

func TestTheDefaultKeytabIsThatOfAListener(t *testing.T) {
	k := startFakeKDC(t)
	settings := k.client("").login
	settings.Keytab, settings.UseDefaultKeytab = "", true
	t.Setenv("HOME", k.dir)
	t.Setenv("KRB5_KTNAME", "")
	suite.MustSucceed(os.Rename(k.keytab(), k.dir+"/krb5.keytab"))
	if _, err := NewClient(settings); err != nil {
		t.Error(err)
	}
}

func TestSkewIsNamed(t *testing.T) {
	k := startFakeKDC(t)
	c := k.client("")
	c.now = time.Now
	k.advance(10 * time.Minute)
	k.expect(t, c, "synchronize the clocks", login)
}

func TestCrossRealm(t *testing.T) {
	k := startFakeKDC(t, "krbtgt/B@A", "krbtgt/C@B", "kafka/broker@C")
	const mapping = "[domain_realm]\nbroker=C\n"
	k.expect(t, k.client(mapping), "realm A has no trust with C", login+" krbtgt/C@A")
	k.expect(t, k.client(mapping+"[capaths]\nA={\nC=B\n}"), "<nil>",
		login+" krbtgt/B@A krbtgt/C@B kafka/broker@C")
}

func TestServerNames(t *testing.T) {
	c := startFakeKDC(t).client("[domain_realm]\n.b.test=B\nc.b.test=C")
	c.resolver = fakeDNS{"one": "192.0.2.1", "alias": "192.0.2.1", "one.b.test": "192.0.2.1",
		"192.0.2.1": "One.b.test.", "192.0.2.2": "one.b.test."}
	for host, want := range map[string]string{
		"ONE.b.test.": "[kafka/one.b.test@B]",
		"one":         "[kafka/one.b.test@B kafka/one@A]",
		"alias":       "[kafka/alias@A]",
		"192.0.2.1":   "[kafka/one.b.test@B kafka/192.0.2.1@A]",
		"192.0.2.2":   "[kafka/192.0.2.2@A]",
		"x.c.b.test":  "[kafka/x.c.b.test@C]",
	} {
		if got := fmt.Sprint(c.serverNames(t.Context(), host)); got != want {
			t.Errorf("%s: got %s, want %s", host, got, want)
		}
	}
}

func TestTheBrokerMustProveItsIdentity(t *testing.T) {
	k := startFakeKDC(t)
	c := k.client("")
	start := func() (s *session, token, reply []byte, broker securityContext) {
		started, token, err := c.Mechanism().Authenticate(t.Context(), "broker")
		suite.MustSucceed(err)
		reply, broker, err = brokerReply(token, k.keytab())
		suite.MustSucceed(err)
		return started.(*session), token, reply, broker
	}
	_, _, earlier, earlierBroker := start()
	s, token, reply, broker := start()
	offer := []byte{noSecurityLayer, 0, 0, 0}
	wrong := [][]byte{earlier, token, suite.Must(broker.Wrap(offer))}
	for i := range reply {
		wrong = append(wrong, reply[:i])
	}
	for _, reply := range wrong {
		if _, _, err := s.Challenge(reply); err == nil {
			t.Fatalf("accepted the AP-REP %x", reply)
		}
	}
	_, _, err := s.Challenge(reply)
	suite.MustSucceed(err)
	for _, token := range [][]byte{nil, suite.Must(earlierBroker.Wrap(offer)),
		suite.Must(s.established.Wrap(offer)), suite.Must(broker.Wrap([]byte{4, 1, 0, 0}))} {
		if _, _, err := s.Challenge(token); err == nil {
			t.Fatalf("accepted the offer %x", token)
		}
	}
}
