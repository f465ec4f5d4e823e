package requests

import (
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
	"strings"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/core/sasl"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/client"
	"odradek/sim/server"
)

// The code in security_*.go enables SASL and the authorizer in some runs, and checks authentication
// (rules S-*) and ACL enforcement (A-*) while credentials and ACLs change.
//
// Its ACL model must share no code with the broker's authorizer. The planted bugs 130 to 133 and
// 150 break these rules.

// Secured runs add a SASL listener to the unauthenticated one. In some of these runs, nodes also
// authenticate to each other and re-authenticate every few seconds. passwordOf gives the PLAIN
// passwords.

const (
	// nodeUser is the principal of nodes and of clients of the controller listener.
	nodeUser = "node"
	// plainSessionMs is the lifetime of the nodes' PLAIN sessions.
	plainSessionMs = 4000
)

// ConfigureSecurity enables SASL and the authorizer on a node of a secured run.
func ConfigureSecurity(s *shape.Shape, c *server.Config) {
	if s.Traits.Secured {
		c.Settings.Flags = append(c.Settings.Flags, securedSettings(s)...)
		c.Security = security(s)
	}
}

// AddSecurity adds the authentication and ACL clients to a secured run.
func AddSecurity(r *harness.Run) {
	if !r.Shape.Traits.Secured {
		return
	}
	r.Ledger.Ignore(func(name string) bool { return name == guarded })
	r.OnOptions(func(_ *harness.Actor, o *client.Options) {
		o.CredentialsAt = func(to env.Address) *config.Login { return credentialsAt(r, to) }
	})
	if r.Shape.Traits.NodeTokens {
		provideTokens(r)
	}
	r.AddActors(2, "login", newAuthClient)
	r.AddActors(1, "acl-client", newACLClient)
	if r.Shape.Traits.Kerberos {
		r.AddActors(1, "kerberos", newKerberosClient)
	}
}

func passwordOf(user string) string { return user + "-secret" }

// PlainCredentials returns the credentials of a user of a secured run.
func PlainCredentials(user string) config.Login {
	return config.Login{Mechanism: config.MechanismPlain, User: user, Password: passwordOf(user)}
}

// securedSettings returns the additional settings of a secured run.
func securedSettings(s *shape.Shape) (all []config.Entry) {
	set := func(name string, value any) {
		all = append(all, config.Entry{Name: name, Value: fmt.Sprint(value)})
	}
	jaas := fmt.Sprintf("PlainLoginModule required username=%s password=%q", nodeUser,
		passwordOf(nodeUser))
	users := []string{nodeUser, "alice", "bob"}
	for number := range restrictedUsers {
		users = append(users, restrictedUser(number))
	}
	for _, user := range users {
		jaas += fmt.Sprintf(" user_%s=%q", user, passwordOf(user))
	}
	set(config.SASLJAAS, jaas+";")
	set(config.SASLMechanisms, strings.Join(config.Mechanisms(), ","))
	set(config.OAuthKeysURL, "file:keys.json")
	set(config.OAuthIssuer, "issuer")
	set(config.OAuthAudience, "brokers")
	set(config.MechanismSetting(server.SecureListener, config.MechanismOAuthBearer,
		config.MaxReauthMs), bearerSessionMs(s))
	set(config.TokenSecret, "the secret of a run")
	if s.Traits.InterBrokerSASL {
		set(config.InterBrokerProtocol, config.SASLPlaintext)
		set(config.MechanismSetting(server.SecureListener, config.MechanismPlain, config.MaxReauthMs),
			plainSessionMs)
	}
	if s.Traits.Kerberos {
		all = append(all, kerberosSettings()...)
	}
	if s.Traits.NodeTokens {
		set(config.InterBrokerMechanism, interBrokerMechanism(s))
		set(config.KerberosServiceName, "kafka")
		set(config.ControllerMechanism, config.MechanismOAuthBearer)
		set("sasl.oauthbearer.token.endpoint.url", "file:token")
	}
	return append(all, authorizerSettings()...)
}

// bearerSessionMs returns the lifetime of OAUTHBEARER sessions on the SASL listener. Nodes need
// longer ones, because a connection can re-authenticate only once a second.
func bearerSessionMs(s *shape.Shape) int64 {
	if s.Traits.NodeTokens {
		return 2000
	}
	return 300
}

func security(s *shape.Shape) server.Security {
	keys, err := sasl.ParseKeys(fmt.Appendf(nil, `{"keys":[{"kty":"OKP","crv":"Ed25519","x":%q}]}`,
		base64.RawURLEncoding.EncodeToString(signingKey("issuer").Public().(ed25519.PublicKey))))
	assert.That(err == nil, "the issuer's key can be read")
	return server.Security{Listener: true, Controllers: s.Traits.InterBrokerSASL,
		SigningKeys: func(_, _ string) *sasl.Keys { return keys }, Kerberos: ticketAcceptor{}}
}

// credentialsAt implements client.Options.CredentialsAt. It returns the nodes' credentials if the
// address is a controller listener that requires SASL, and nil otherwise.
func credentialsAt(r *harness.Run, to env.Address) *config.Login {
	forClients := func(n *harness.Node) bool { return to == n.Address() || to == n.SecureAddress() }
	if !r.Shape.Traits.InterBrokerSASL || r.Cluster.Any(forClients) {
		return nil
	}
	return new(PlainCredentials(nodeUser))
}

func signingKey(owner string) ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed(fmt.Appendf(nil, "%32s", owner))
}

// bearerCredentials returns credentials with a signed token for the given claims.
func bearerCredentials(signer, claims string) config.Login {
	encode := base64.RawURLEncoding.EncodeToString
	token := encode([]byte(`{"alg":"EdDSA"}`)) + "." + encode([]byte(claims))
	return config.Login{Mechanism: config.MechanismOAuthBearer,
		Password: token + "." + encode(ed25519.Sign(signingKey(signer), []byte(token)))}
}
