package checks

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/sim/exempt"
)

// Exemption from close-has-cause: A broker may close a connection to the SASL listener that it has
// not authenticated yet, whose session has ended, or whose SCRAM credential may have been revoked.
var saslClose = exempt.New("sasl-close")

// saslSession is what a connection's messages reveal about its authentication.
type saslSession struct {
	// established is set once the broker has served a request since the last SASL message.
	established bool
	usesSCRAM   bool
	// end is the earliest time at which the session expires.
	end kafka.Instant
}

// precedesAuthentication reports whether a broker serves a request without authentication.
func precedesAuthentication(request kmsg.Request) bool {
	key := kmsg.Key(request.Key())
	return key == kmsg.ApiVersions || key == kmsg.SASLHandshake || key == kmsg.SASLAuthenticate
}

// noteAuthentication records a request that may start or end a session.
func (c *connection) noteAuthentication(request kmsg.Request) {
	switch q := request.(type) {
	case *kmsg.SASLHandshakeRequest:
		c.session = saslSession{usesSCRAM: strings.HasPrefix(q.Mechanism, "SCRAM")}
	case *kmsg.SASLAuthenticateRequest:
		c.session.established = false
	case *kmsg.AlterUserSCRAMCredentialsRequest, *kmsg.ExpireDelegationTokenRequest:
		c.revokes = true
	}
}

// noteSession records what a response reveals about the session.
func (c *connection) noteSession(one *call, response kmsg.Response) {
	logsIn := func(other *call) bool { return precedesAuthentication(other.request) }
	c.session.established = !logsIn(one) && !slices.ContainsFunc(c.pending, logsIn)
	if r, ok := response.(*kmsg.SASLAuthenticateResponse); ok {
		c.session.end = one.sent.Plus(timerOf(r.SessionLifetimeMillis))
		if r.Version > 0 && r.SessionLifetimeMillis == 0 { // version 0 lacks the field
			c.session.end = kafka.Never
		}
	}
}

// mayLackSession reports whether the connection needs a SASL session, and may have none.
func (c *connection) mayLackSession() bool {
	s := c.session
	mayHaveEnded := c.now() >= s.end || (s.usesSCRAM && c.revokes)
	return c.to == c.node.SecureAddress() && (!s.established || mayHaveEnded)
}
