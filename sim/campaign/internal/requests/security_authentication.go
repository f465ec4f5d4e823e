package requests

import (
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/sasl"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
	"odradek/sim/exempt"
)

// The authentication rules.
var (
	ruleLoginFirst = rule{"S-LoginFirst",
		"An unauthenticated connection gets no response and changes nothing."}
	ruleValidCredential = rule{"S-ValidCredential",
		"Authentication succeeds if and only if the credential is valid when the exchange completes."}
	ruleSessionEnds = rule{"S-SessionEnds",
		"A request gets no response after its session or credential has expired."}
)

// authClient authenticates with valid, wrong, expired and concurrently deleted credentials. Each
// operation uses unique user names. It also uses a single broker, because a broker has applied
// every change that it has acknowledged, whereas other brokers may lag. A lost response ends the
// operation.
type authClient struct {
	*harness.Actor
	node  *harness.Node
	conns []*client.Conn
}

func newAuthClient(a *harness.Actor) harness.Role { return &authClient{Actor: a} }

func (c *authClient) Step(t *task.Task, op *chance.Stream) {
	nodes := c.Run.Cluster.Brokers
	c.node = nodes[op.Below(uint64(len(nodes)))]
	all := []func(*task.Task, *chance.Stream){c.sendUnauthenticated, c.sendAfterFailure, c.deleteUser,
		c.expireToken, c.sendBadToken, c.outliveSession}
	all[op.Below(uint64(len(all)))](t, op)
	for _, conn := range c.conns {
		conn.Close()
	}
	c.conns = nil
}

// sendUnauthenticated sends a random request before authenticating, either before or right after
// SaslHandshake.
func (c *authClient) sendUnauthenticated(t *task.Task, op *chance.Stream) {
	apis := wire.Table()
	api, conn := apis[op.Below(uint64(len(apis)))], c.connect(t)
	if conn == nil || api.Negotiated {
		return
	}
	if api.Key == wire.KeyAPIVersions || op.OneIn(2) {
		conn.Send(&kmsg.ApiVersionsRequest{}, true)
	}
	if op.OneIn(2) {
		conn.Send(&kmsg.SASLHandshakeRequest{Version: harness.DrawVersion(op, 0, 1),
			Mechanism: config.MechanismPlain}, true)
	}
	q := harness.EmptyRequest(api.Key)
	q.SetVersion(harness.DrawVersion(op, api.ServedFrom, api.Max))
	c.mustNotRespond(t, conn, q, ruleLoginFirst, "before authentication")
}

// sendAfterFailure sends a wrong password and, without waiting for the result, a request that adds
// a user. The broker must not execute that request.
func (c *authClient) sendAfterFailure(t *task.Task, _ *chance.Stream) {
	conn, user := c.connect(t), c.freshUser()
	if conn == nil {
		return
	}
	conn.Send(&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: config.MechanismPlain}, true)
	conn.Send(&kmsg.SASLAuthenticateRequest{SASLAuthBytes: []byte("\x00node\x00guess")}, true)
	c.mustNotRespond(t, conn, addUser(user, sasl.SHA256), ruleLoginFirst, "after a wrong password")
	for _, shard := range c.node.Shards() {
		if shard.Metadata().Credential(user, int8(sasl.SHA256)) != nil {
			ruleLoginFirst.fail(c.Actor, "user %s was added after a wrong password", user)
		}
	}
}

// deleteUser adds a user, authenticates, and deletes the user during a second authentication.
func (c *authClient) deleteUser(t *task.Task, op *chance.Stream) {
	user, mechanism := c.freshUser(), sasl.SCRAM(1+op.Below(2))
	as := config.Login{Mechanism: mechanism.String(), User: user, Password: freshPassword}
	admin := c.mustLogIn(t, PlainCredentials(nodeUser), false)
	alters := func(q kmsg.Request) bool {
		_, response := harness.Call(t, admin, q)
		reply, ok := response.(*kmsg.AlterUserSCRAMCredentialsResponse)
		return ok && reply.Results[0].ErrorCode == 0
	}
	if !alters(addUser(user, mechanism)) {
		return
	}
	if wrong := as; op.OneIn(2) {
		wrong.Password += "?"
		c.mustReject(t, wrong, false, "a wrong password")
	}
	session, late := c.mustLogIn(t, as, false), c.connect(t)
	if late == nil {
		return
	}
	login, before, deleted := late.SASL(t, as), int(op.Below(3)), false
	request := login.Request
	login.Request = func(q kmsg.Request) (kmsg.Response, error) {
		if before--; before == -1 {
			deleted = alters(&kmsg.AlterUserSCRAMCredentialsRequest{
				Deletions: []kmsg.AlterUserSCRAMCredentialsRequestDeletion{
					{Name: user, Mechanism: int8(mechanism)}}})
		}
		return request(q)
	}
	if _, err := login.Authenticate(); err == nil && deleted {
		ruleValidCredential.fail(c.Actor, "%s authenticated after being deleted", user)
	}
	if deleted {
		c.mustNotRespond(t, session, &kmsg.ApiVersionsRequest{}, ruleSessionEnds, "of a deleted user")
	}
}

// Exemption from S-ValidCredential: A delegation token is rejected once its lifetime can have
// passed.
var expiredToken = exempt.New("expired-token")

// expireToken creates a delegation token, authenticates with it and removes it.
func (c *authClient) expireToken(t *task.Task, op *chance.Stream) {
	owner := c.mustLogIn(t, PlainCredentials("alice"), false)
	create := &kmsg.CreateDelegationTokenRequest{Version: harness.DrawVersion(op, 1, 3)}
	created := c.Run.World.Now()
	_, response := harness.Call(t, owner, create)
	token, ok := response.(*kmsg.CreateDelegationTokenResponse)
	if !ok || token.ErrorCode != 0 {
		return
	}
	as := config.Login{Mechanism: config.MechanismSCRAM256, User: token.TokenID,
		Password: base64.StdEncoding.EncodeToString(token.HMAC)}
	lifetime := min(c.Run.Lifetime(config.TokenExpiryMs), c.Run.Lifetime(config.TokenLifetimeMs))
	if idle := op.Fork("idle"); lifetime < time.Second {
		t.Sleep(idle.Between(0, lifetime*3/2))
	}
	session, err := c.logIn(t, as, true)
	now := c.Run.World.Now()
	if err != nil && !errors.Is(err, client.ErrGone) &&
		!expiredToken.Excuses(c.Run.World, c.Run.MayPass(lifetime, created, now)) {
		ruleValidCredential.fail(c.Actor, "with a token of age %v: %v", now.Since(created), err)
	}
	_, response = harness.Call(t, session, create)
	if next, ok := response.(*kmsg.CreateDelegationTokenResponse); ok &&
		(next.ErrorCode == 0 || next.PrincipalName != "alice") {
		ruleValidCredential.fail(c.Actor, "creating a token with alice's token returned %+v", next)
	}
	_, response = owner.Call(t, &kmsg.ExpireDelegationTokenRequest{Version: harness.DrawVersion(op, 1,
		2),
		HMAC: token.HMAC, ExpiryPeriodMillis: -1})
	if gone, ok := response.(*kmsg.ExpireDelegationTokenResponse); ok && gone.ErrorCode == 0 {
		c.mustNotRespond(t, session, &kmsg.ApiVersionsRequest{}, ruleSessionEnds, "of a removed token")
		c.mustReject(t, as, true, "a removed token")
	}
}

// goodClaims are valid from 1970 to 2255, so a broker's clock errors do not matter.
const goodClaims = `{"sub":"bob","iss":"issuer","aud":"brokers","iat":1,"exp":9000000000}`

func (c *authClient) sendBadToken(t *task.Task, op *chance.Stream) {
	if op.OneIn(4) {
		c.mustReject(t, bearerCredentials("forger", goodClaims), false,
			"a token signed with the wrong key")
		return
	}
	edits := [][2]string{{"9000000000", "2"}, {"exp", "x"}, {"issuer", "x"}, {"brokers", "x"}}
	edit := edits[op.Below(uint64(len(edits)))]
	claims := strings.Replace(goodClaims, edit[0], edit[1], 1)
	c.mustReject(t, bearerCredentials("issuer", claims), false, "the claims "+claims)
}

// outliveSession waits for a session to expire, then sends a request or re-authenticates.
func (c *authClient) outliveSession(t *task.Task, op *chance.Stream) {
	conn := c.mustLogIn(t, bearerCredentials("issuer", goodClaims), false)
	if conn == nil {
		return
	}
	// wait a quarter longer, because the broker's clock may run more slowly
	t.Sleep(kafka.Milliseconds(bearerSessionMs(c.Run.Shape) * 5 / 4))
	if op.OneIn(2) {
		c.mustNotRespond(t, conn, &kmsg.ApiVersionsRequest{}, ruleSessionEnds, "of an ended session")
		return
	}
	user := []string{"bob", "eve"}[op.Below(2)]
	_, err := conn.SASL(t, bearerCredentials("issuer", strings.Replace(goodClaims, "bob", user,
		1))).Authenticate()
	if !errors.Is(err, client.ErrGone) && (err == nil) != (user == "bob") {
		ruleValidCredential.fail(c.Actor, "bob's connection re-authenticates as %s: %v", user, err)
	}
}

// mustLogIn returns an authenticated connection, or nil if a response was lost.
func (c *authClient) mustLogIn(t *task.Task, as config.Login, byToken bool) *client.Conn {
	conn, err := c.logIn(t, as, byToken)
	if err == nil {
		return conn
	}
	if !errors.Is(err, client.ErrGone) {
		ruleValidCredential.fail(c.Actor, "with a valid credential: %v", err)
	}
	return nil
}

func (c *authClient) mustReject(t *task.Task, as config.Login, byToken bool, what string) {
	if _, err := c.logIn(t, as, byToken); !errors.Is(err, sasl.ErrRejected) &&
		!errors.Is(err, client.ErrGone) {
		ruleValidCredential.fail(c.Actor, "authentication with %s was not rejected", what)
	}
}

func (c *authClient) mustNotRespond(t *task.Task, conn *client.Conn, q kmsg.Request, r rule,
	when string) {
	if _, response := harness.Call(t, conn, q); response != nil {
		r.fail(c.Actor, "%s %s got a response", kmsg.NameForKey(q.Key()), when)
	}
}

func (c *authClient) logIn(t *task.Task, as config.Login, byToken bool) (*client.Conn, error) {
	conn := c.connect(t)
	if conn == nil {
		return nil, client.ErrGone
	}
	login := conn.SASL(t, as)
	login.ByToken = byToken
	_, err := login.Authenticate()
	return conn, err
}

// connect opens a connection that lasts for the operation, or returns nil.
func (c *authClient) connect(t *task.Task) *client.Conn {
	conn, err := client.Dial(t, c.Options(), c.node.SecureAddress(),
		t.Now().Plus(client.RequestTimeout))
	if err == nil {
		c.conns = append(c.conns, conn)
	}
	return conn
}

// freshUser returns a new user name that contains the two characters that SCRAM escapes.
func (c *authClient) freshUser() string { return fmt.Sprintf("%s,op=%d", c.Name, c.Count) }

// The users from freshUser share a password and a salt, because salting a password costs as much
// CPU time as a thousand requests.
const freshPassword, freshSalt = "fresh", "salt"

var saltedPasswords = sync.OnceValue(func() map[sasl.SCRAM][]byte {
	all := map[sasl.SCRAM][]byte{}
	for _, m := range []sasl.SCRAM{sasl.SHA256, sasl.SHA512} {
		all[m] = m.SaltPassword(freshPassword, []byte(freshSalt), sasl.IterationsMin)
	}
	return all
})

func addUser(user string, mechanism sasl.SCRAM) kmsg.Request {
	return &kmsg.AlterUserSCRAMCredentialsRequest{
		Upsertions: []kmsg.AlterUserSCRAMCredentialsRequestUpsertion{{Name: user,
			Mechanism: int8(mechanism), Iterations: sasl.IterationsMin, Salt: []byte(freshSalt),
			SaltedPassword: saltedPasswords()[mechanism]}}}
}
