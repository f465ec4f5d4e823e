package config

import "slices"

// The SASL mechanisms that are served.
const (
	MechanismPlain       = "PLAIN"
	MechanismSCRAM256    = "SCRAM-SHA-256"
	MechanismSCRAM512    = "SCRAM-SHA-512"
	MechanismOAuthBearer = "OAUTHBEARER"
)

// mechanismKerberos is Kafka's default, and is not served.
const mechanismKerberos = "GSSAPI"

// Mechanisms lists the SASL mechanisms that are served.
func Mechanisms() []string {
	return []string{MechanismPlain, MechanismSCRAM256, MechanismSCRAM512, MechanismOAuthBearer}
}

// Names of the settings of authentication. Source: Kafka 4.3.
const (
	FailedLoginDelayMs   = "connection.failed.authentication.delay.ms"
	MaxReauthMs          = "connections.max.reauth.ms"
	SASLMechanisms       = "sasl.enabled.mechanisms"
	SASLJAAS             = "sasl.jaas.config"
	SASLReceiveBytes     = "sasl.server.max.receive.size"
	ControllerMechanism  = "sasl.mechanism.controller.protocol"
	InterBrokerMechanism = "sasl.mechanism.inter.broker.protocol"
	InterBrokerProtocol  = "security.inter.broker.protocol"
	OAuthAudience        = "sasl.oauthbearer.expected.audience"
	OAuthClockSkew       = "sasl.oauthbearer.clock.skew.seconds"
	OAuthIssuer          = "sasl.oauthbearer.expected.issuer"
	OAuthKeysRefreshMs   = "sasl.oauthbearer.jwks.endpoint.refresh.ms"
	OAuthKeysURL         = "sasl.oauthbearer.jwks.endpoint.url"
	OAuthSubjectClaim    = "sasl.oauthbearer.sub.claim.name"
	TokenExpiryMs        = "delegation.token.expiry.time.ms"
	TokenLifetimeMs      = "delegation.token.max.lifetime.ms"
	TokenSecret          = "delegation.token.secret.key"
)

// oauthValidator is the class by which Kafka is told to verify signatures of bearer tokens.
const oauthValidator = "org.apache.kafka.common.security.oauthbearer." +
	"OAuthBearerValidatorCallbackHandler"

func saslDefinitions() []Definition {
	const restart = "a listener's logins are set up when the node starts"
	return slices.Concat(oauthDefinitions(), tokenDefinitions(), []Definition{
		{Name: FailedLoginDelayMs, Type: Int, Default: "100", Importance: Low, check: least(0),
			Doc: "How many milliseconds pass before a client is told that its login has failed."},
		{Name: MaxReauthMs, Type: Long, Default: "0", Importance: Medium, Scope: PerMechanism,
			Doc: "After how many milliseconds a client must log in again on its connection, which is" +
				" closed otherwise. 0: only when its token expires."},
		{Name: SASLMechanisms, Type: List, Default: MechanismSCRAM256 + "," + MechanismSCRAM512,
			Importance: Medium, Scope: PerListener, FixedHere: restart,
			check: listOf(append(Mechanisms(), mechanismKerberos)...), Idle: []string{mechanismKerberos},
			Doc: "The mechanisms by which clients of SASL listeners log in. GSSAPI (Kerberos), which is" +
				" Kafka's default, is not served."},
		{Name: SASLJAAS, Type: Password, Unset: true, Importance: Medium, Scope: PerMechanism,
			FixedHere: restart,
			Doc: "JAAS login modules. The options user_NAME=\"PASSWORD\" of a PlainLoginModule are the" +
				" users of PLAIN. The options username and password of it, or of a ScramLoginModule, are" +
				" how this node logs in at the others."},
		{Name: SASLReceiveBytes, Type: Int, Default: "524288", Importance: Low, Scope: PerListener,
			check: least(1), Doc: "The longest request, in bytes, of a client that has not logged in."},
		{Name: ControllerMechanism, Type: String, Unset: true, Importance: Medium,
			Doc: "The mechanism by which this node logs in at listeners for controllers: PLAIN or one of" +
				" SCRAM. Not set: the first that the listener has."},
		{Name: InterBrokerMechanism, Type: String, Unset: true, Importance: Medium,
			Doc: "The mechanism by which this node logs in at inter-broker listeners: PLAIN or one of" +
				" SCRAM. Not set: the first that the listener has."},
		{Name: InterBrokerProtocol, Type: String, Unset: true, Importance: Medium,
			check: eitherAnyCase(protocolNames()...),
			Doc: "Where inter.broker.listener.name is not set, nodes use the first listener with this" +
				" security protocol."},
	})
}

func oauthDefinitions() []Definition {
	return []Definition{
		{Name: OAuthAudience, Type: List, Unset: true, Importance: Medium, Scope: PerMechanism,
			Doc: "A bearer token's aud claim must have one of these. OAUTHBEARER requires it."},
		{Name: OAuthClockSkew, Type: Int, Default: "30", Importance: Low, Scope: PerMechanism,
			check: least(0),
			Doc:   "By how many seconds the clock of the issuer of bearer tokens may differ."},
		{Name: OAuthIssuer, Type: String, Unset: true, Importance: Medium, Scope: PerMechanism,
			Doc: "What a bearer token's iss claim must be. OAUTHBEARER requires it."},
		{Name: OAuthKeysRefreshMs, Type: Long, Default: "3600000", Importance: Low,
			Scope: PerMechanism, check: least(1000),
			Doc: "Every how many milliseconds the issuer's keys are read again. A token with an unknown" +
				" key id has them read sooner."},
		{Name: OAuthKeysURL, Type: String, Unset: true, Importance: Medium, Scope: PerMechanism,
			Doc: "Where the issuer's public keys are, as a JSON Web Key Set: file:PATH or https://..." +
				" OAUTHBEARER requires it: tokens without a signature are never taken."},
		{Name: OAuthSubjectClaim, Type: String, Default: "sub", Importance: Low, Scope: PerMechanism,
			check: check{kind: notEmpty}, Doc: "The claim of a bearer token that names the user."},
		{Name: "sasl.server.callback.handler.class", Type: String, Unset: true, Importance: Low,
			Scope: PerMechanism, check: either("", oauthValidator,
				kafkaSecurity+"plain.internals.PlainServerCallbackHandler"),
			Doc: "Not needed. Only Kafka's own handlers for bearer tokens and PLAIN may be named."},
	}
}

func tokenDefinitions() []Definition {
	return []Definition{
		{Name: TokenExpiryMs, Type: Long, Default: "86400000", Importance: Low, check: least(1),
			Doc: "For how many milliseconds a delegation token holds before it must be renewed."},
		{Name: TokenLifetimeMs, Type: Long, Default: "604800000", Importance: Low, check: least(1),
			Doc: "For how many milliseconds a delegation token holds at most, renewed or not."},
		{Name: TokenSecret, Type: Password, Unset: true, Importance: Medium,
			Doc: "The secret from which the passwords of delegation tokens are derived, the same on all" +
				" nodes. Not set: there are no such tokens."},
	}
}
