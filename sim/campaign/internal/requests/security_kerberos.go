package requests

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/sasl"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
	"odradek/sim/server"
)

// Simulated tickets are plain text, because real ones need random keys and the system clock. The
// exchange, the principal rules and the session are the broker's own.
//
//	ticket:     STATE PRINCIPAL MUTUAL KEY
//	AP-REP:     reply KEY
//	wrap token: SENDER KEY PAYLOAD

const (
	kerberosRealm     = "SIM"
	kerberosSessionMs = 1200
	// The states of a ticket. Any other state is invalid.
	ticketValid    = "valid"
	ticketReplayed = "replayed"
)

// kerberosSettings returns the settings that let the secure listener accept GSSAPI.
func kerberosSettings() []config.Entry {
	own := func(name string) string {
		return config.MechanismSetting(server.SecureListener, config.MechanismGSSAPI, name)
	}
	return []config.Entry{
		{Name: own(config.SASLJAAS), Value: `Krb5LoginModule required useKeyTab=true keyTab=keys` +
			` principal="kafka/broker";`},
		{Name: own(config.MaxReauthMs), Value: fmt.Sprint(kerberosSessionMs)},
		{Name: config.KerberosRules, Value: "RULE:[1:$1@$0](.*@TRUSTED)s/@.*//L,DEFAULT"}}
}

// ticket is a simulated ticket and authenticator.
type ticket struct {
	state, principal string
	mutual           bool
	key              string
}

func (k ticket) encode() []byte {
	return fmt.Appendln(nil, k.state, k.principal, k.mutual, k.key)
}

// ticketAcceptor implements sasl.Acceptor for simulated tickets.
type ticketAcceptor struct{}

func (ticketAcceptor) Accept(_ *config.Kerberos, token []byte, _ kafka.Timestamp) (*sasl.Ticket,
	error) {
	var k ticket
	_, err := fmt.Sscanln(string(token), &k.state, &k.principal, &k.mutual, &k.key)
	switch {
	case k.state == ticketReplayed:
		return nil, fmt.Errorf("the authenticator is a replay; %w", sasl.ErrRetriable)
	case err != nil || k.state != ticketValid:
		return nil, errors.New("the ticket is invalid")
	}
	name, realm, _ := strings.Cut(k.principal, "@")
	accepted := &sasl.Ticket{Components: strings.Split(name, "/"), Realm: realm,
		DefaultRealm: kerberosRealm, Context: ticketContext(k.key)}
	if k.mutual {
		accepted.Reply = []byte("reply " + k.key)
	}
	return accepted, nil
}

// ticketContext is the broker's security context for a key.
type ticketContext string

func (key ticketContext) Wrap(payload []byte) ([]byte, error) {
	return append([]byte("broker "+key+" "), payload...), nil
}

func (key ticketContext) Unwrap(token []byte) ([]byte, error) {
	if payload, ok := bytes.CutPrefix(token, []byte("client "+key+" ")); ok {
		return payload, nil
	}
	return nil, errors.New("the wrap token has another key")
}

// message is one step of an exchange: what the client sends, and the reply that it expects.
type message struct{ send, want string }

// exchange returns the steps of a correct exchange. The authorization ID must have no effect.
func (k ticket) exchange() []message {
	offer := "broker " + k.key + " \x01\x00\x00\x00"
	choice := message{send: "client " + k.key + " \x01\x00\x00\x00" + nodeUser}
	if k.mutual {
		return []message{{string(k.encode()), "reply " + k.key}, {"", offer}, choice}
	}
	return []message{{string(k.encode()), offer}, choice}
}

// kerberosClient authenticates with GSSAPI, and breaks or abandons the exchange at every step.
type kerberosClient struct{ authClient }

func newKerberosClient(a *harness.Actor) harness.Role {
	return &kerberosClient{authClient{Actor: a}}
}

func (c *kerberosClient) Step(t *task.Task, op *chance.Stream) {
	nodes := c.Run.Cluster.Brokers
	c.node, c.conns = nodes[op.Below(uint64(len(nodes)))], nil
	conn := c.connect(t)
	if conn == nil {
		return
	}
	defer conn.Close()
	names := []string{"alice@" + kerberosRealm, "alice/host@" + kerberosRealm, "Alice@TRUSTED"}
	k := ticket{ticketValid, names[op.Below(3)], op.OneIn(2), c.freshUser()}
	all := []func(*task.Task, *chance.Stream, *client.Conn, ticket){c.createToken, c.abandon,
		c.breakExchange, c.replay, c.reauthenticate}
	all[op.Below(uint64(len(all)))](t, op, conn, k)
}

// createToken learns the session's principal from a delegation token.
func (c *kerberosClient) createToken(t *task.Task, _ *chance.Stream, conn *client.Conn, k ticket) {
	if !c.mustPass(t, conn, k.exchange()) {
		return
	}
	_, response := harness.Call(t, conn, &kmsg.CreateDelegationTokenRequest{Version: 3})
	token, ok := response.(*kmsg.CreateDelegationTokenResponse)
	switch {
	case !ok:
	case token.ErrorCode == 0 && token.PrincipalName == "alice":
		harness.Call(t, conn, &kmsg.ExpireDelegationTokenRequest{Version: 2, HMAC: token.HMAC,
			ExpiryPeriodMillis: -1})
	case token.ErrorCode == 0,
		kafka.ErrorCode(token.ErrorCode) == kafka.ErrDelegationTokenRequestNotAllowed:
		ruleValidCredential.fail(c.Actor, "creating a token as %s returned %+v", k.principal, token)
	}
}

// abandon sends a request after the ticket has been accepted, but before the last step.
func (c *kerberosClient) abandon(t *task.Task, op *chance.Stream, conn *client.Conn, k ticket) {
	steps := k.exchange()
	if c.mustPass(t, conn, steps[:1+op.Below(uint64(len(steps)-1))]) {
		c.mustNotRespond(t, conn, &kmsg.MetadataRequest{}, ruleLoginFirst, "during GSSAPI")
	}
}

// breakExchange replaces one message of the exchange with one that must be rejected.
func (c *kerberosClient) breakExchange(t *task.Task, op *chance.Stream, conn *client.Conn,
	k ticket) {
	steps := k.exchange()
	at := int(op.Below(uint64(len(steps))))
	wrong := []string{"client another \x01\x00\x00\x00", "client " + k.key + " \x04\x00\x10\x00"}
	if at == 0 {
		wrong = []string{string(ticket{"expired", k.principal, k.mutual, k.key}.encode()),
			string(ticket{k.state, "alice@UNTRUSTED", k.mutual, k.key}.encode())}
	}
	if !c.mustPass(t, conn, steps[:at]) {
		return
	}
	sent := wrong[op.Below(2)]
	if r := c.send(t, conn, sent); r != nil && r.ErrorCode == 0 {
		ruleValidCredential.fail(c.Actor, "GSSAPI step %d accepted %q", at+1, sent)
	}
	c.mustNotRespond(t, conn, &kmsg.MetadataRequest{}, ruleLoginFirst, "after GSSAPI failed")
}

// replay requires that a retriable failure has no response, which would be fatal for a client.
func (c *kerberosClient) replay(t *task.Task, _ *chance.Stream, conn *client.Conn, k ticket) {
	if k.state = ticketReplayed; c.mustPass(t, conn, nil) {
		c.mustNotRespond(t, conn, &kmsg.SASLAuthenticateRequest{SASLAuthBytes: k.encode()},
			ruleValidCredential, "with a replayed ticket")
	}
}

// reauthenticate lets the session end, and then sends a request, or a ticket of the same or another
// user.
func (c *kerberosClient) reauthenticate(t *task.Task, op *chance.Stream, conn *client.Conn,
	k ticket) {
	if !c.mustPass(t, conn, k.exchange()) {
		return
	}
	t.Sleep(kafka.Milliseconds(kerberosSessionMs * 5 / 4)) // the broker's clock may run more slowly
	switch k.key += "-again"; op.Below(3) {
	case 0:
		c.mustNotRespond(t, conn, &kmsg.MetadataRequest{}, ruleSessionEnds, "of an ended session")
	case 1:
		c.createToken(t, op, conn, k)
	default:
		k.principal = "eve@" + kerberosRealm
		steps := k.exchange()
		if last := len(steps) - 1; c.mustPass(t, conn, steps[:last]) {
			if r := c.send(t, conn, steps[last].send); r != nil && r.ErrorCode == 0 {
				ruleValidCredential.fail(c.Actor, "alice's connection re-authenticated as eve")
			}
		}
	}
}

// mustPass sends the handshake and the steps. It returns false if a response was lost.
func (c *kerberosClient) mustPass(t *task.Task, conn *client.Conn, steps []message) bool {
	_, response := harness.Call(t, conn, &kmsg.SASLHandshakeRequest{Version: 1,
		Mechanism: config.MechanismGSSAPI})
	if response == nil {
		return false
	}
	for _, step := range steps {
		r := c.send(t, conn, step.send)
		if r == nil {
			return false
		}
		if r.ErrorCode != 0 || string(r.SASLAuthBytes) != step.want {
			ruleValidCredential.fail(c.Actor, "the GSSAPI message %q returned %+v", step.send, r)
			return false
		}
	}
	return true
}

// send returns the response to a message, or nil.
func (c *kerberosClient) send(t *task.Task, conn *client.Conn,
	text string) *kmsg.SASLAuthenticateResponse {
	_, response := harness.Call(t, conn, &kmsg.SASLAuthenticateRequest{Version: 2,
		SASLAuthBytes: []byte(text)})
	r, _ := response.(*kmsg.SASLAuthenticateResponse)
	return r
}
