package config

import "slices"

// The supported SASL mechanisms.
const (
	MechanismPlain       = "PLAIN"
	MechanismSCRAM256    = "SCRAM-SHA-256"
	MechanismSCRAM512    = "SCRAM-SHA-512"
	MechanismOAuthBearer = "OAUTHBEARER"
	MechanismGSSAPI      = "GSSAPI"
)

// Mechanisms returns the supported SASL mechanisms.
func Mechanisms() []string {
	return []string{MechanismPlain, MechanismSCRAM256, MechanismSCRAM512, MechanismOAuthBearer,
		MechanismGSSAPI}
}

// Names of the authentication settings. Source: Kafka 4.4.
const (
	FailedAuthenticationDelayMs = "connection.failed.authentication.delay.ms"
	MaxReauthMs                 = "connections.max.reauth.ms"
	SASLMechanisms              = "sasl.enabled.mechanisms"
	SASLJAAS                    = "sasl.jaas.config"
	SASLReceiveBytes            = "sasl.server.max.receive.size"
	ControllerMechanism         = "sasl.mechanism.controller.protocol"
	InterBrokerMechanism        = "sasl.mechanism.inter.broker.protocol"
	InterBrokerProtocol         = "security.inter.broker.protocol"
	OAuthAnyAudience            = "sasl.oauthbearer.allow.unverified.audience"
	OAuthAnyIssuer              = "sasl.oauthbearer.allow.unverified.issuer"
	OAuthAudience               = "sasl.oauthbearer.expected.audience"
	OAuthClockSkew              = "sasl.oauthbearer.clock.skew.seconds"
	OAuthIssuer                 = "sasl.oauthbearer.expected.issuer"
	OAuthKeysRefreshMs          = "sasl.oauthbearer.jwks.endpoint.refresh.ms"
	OAuthKeysURL                = "sasl.oauthbearer.jwks.endpoint.url"
	OAuthSubjectClaim           = "sasl.oauthbearer.sub.claim.name"
	TokenExpiryMs               = "delegation.token.expiry.time.ms"
	TokenLifetimeMs             = "delegation.token.max.lifetime.ms"
	TokenSecret                 = "delegation.token.secret.key"
)

// oauthValidator is the Kafka callback handler class that verifies bearer token signatures.
const oauthValidator = "org.apache.kafka.common.security.oauthbearer." +
	"OAuthBearerValidatorCallbackHandler"

func saslDefinitions() []Definition {
	const restart = "SASL authentication is configured at startup"
	const defaultMechanism = " Defaults to the listener's first mechanism other than GSSAPI. If the" +
		" node has no password for that one, it defaults to GSSAPI where that is enabled."
	return slices.Concat(oauthDefinitions(), oauthLoginDefinitions(), tokenDefinitions(), []Definition{
		{Name: FailedAuthenticationDelayMs, Type: Int, Default: "100", check: least(0),
			Doc: "The delay in milliseconds before a failed authentication is reported to the client."},
		{Name: MaxReauthMs, Type: Long, Default: "0", Scope: PerMechanism,
			Doc: "The SASL session lifetime in milliseconds. A client must re-authenticate within this" +
				" time, or its connection is closed. With 0, a session ends only when its token expires." +
				" The client must re-authenticate as the same user."},
		{Name: SASLMechanisms, Type: List, Default: MechanismSCRAM256 + "," + MechanismSCRAM512,
			Scope: PerListener, FixedHere: restart,
			check: listOf(Mechanisms()...),
			Doc: "The authentication mechanisms enabled on SASL listeners. If this is not set, a" +
				" listener with a Krb5LoginModule also enables GSSAPI (Kerberos), which is Kafka's default."},
		{Name: SASLJAAS, Type: Password, Unset: true, Scope: PerMechanism,
			FixedHere: restart,
			Doc: "The JAAS login modules. The user_NAME=\"PASSWORD\" options of a PlainLoginModule" +
				" define the PLAIN users. A user who is defined twice has only one valid password: that" +
				" of the first module, and within a module that of the last option." +
				" The username and password options of a PlainLoginModule or" +
				" ScramLoginModule are this node's credentials for connecting to other nodes. A" +
				" Krb5LoginModule names the node's Kerberos principal and keytab. The KafkaServer" +
				" section of a JAAS file, named by -Djava.security.auth.login.config=FILE in KAFKA_OPTS," +
				" overrides this setting unless it has a listener and mechanism prefix. The file's section" +
				" NAME.KafkaServer overrides KafkaServer for the listener with that lowercase name. These" +
				" sources are never merged. In the file, ${name} is the value of -Dname. To change a" +
				" node's PLAIN password, add the new user, switch to it and remove the old one, in three" +
				" rolling restarts."},
		{Name: SASLReceiveBytes, Type: Int, Default: "524288", Scope: PerListener,
			check: least(1), Doc: "The maximum request size in bytes before a client has authenticated." +
				" It must authenticate within 30 seconds. A SCRAM message may have 4 KiB, a bearer" +
				" token 64 KiB and a Kerberos token 256 KiB."},
		{Name: ControllerMechanism, Type: String, Unset: true,
			Doc: "The SASL mechanism that this node uses to connect to controllers." +
				defaultMechanism},
		{Name: InterBrokerMechanism, Type: String, Unset: true,
			Doc: "The SASL mechanism that this node uses to connect to other brokers." +
				defaultMechanism},
		{Name: InterBrokerProtocol, Type: String, Unset: true, check: eitherAnyCase(protocolNames()...),
			Doc: "If inter.broker.listener.name is not set, brokers connect to each other through the" +
				" first listener with this security protocol."},
	}, kerberosDefinitions())
}

func oauthDefinitions() []Definition {
	return []Definition{
		{Name: OAuthAnyAudience, Type: Boolean, Default: "false", Scope: PerMechanism,
			Doc: "Whether " + OAuthAudience + " may be unset. The listener then accepts tokens that were" +
				" issued for other services."},
		{Name: OAuthAnyIssuer, Type: Boolean, Default: "false", Scope: PerMechanism,
			Doc: "Whether " + OAuthIssuer + " may be unset. The listener then accepts tokens of any" +
				" issuer that signs with the key set."},
		{Name: OAuthAudience, Type: List, Unset: true, Scope: PerMechanism,
			Doc: "The accepted audiences: a bearer token's aud claim must contain one of them. Required" +
				" for OAUTHBEARER, unless " + OAuthAnyAudience + " is set."},
		{Name: OAuthClockSkew, Type: Int, Default: "30", Scope: PerMechanism, check: least(0),
			Doc: "The allowed clock skew in seconds between the node and the issuer of bearer tokens."},
		{Name: OAuthIssuer, Type: String, Unset: true, Scope: PerMechanism,
			Doc: "The expected issuer (iss claim) of bearer tokens. Required for OAUTHBEARER, unless " +
				OAuthAnyIssuer + " is set."},
		{Name: OAuthKeysRefreshMs, Type: Long, Default: "3600000",
			Scope: PerMechanism, check: least(1000),
			Doc: "The interval in milliseconds between reloads of the issuer's JSON Web Key Set. A token" +
				" with an unknown key ID triggers an earlier reload."},
		{Name: OAuthKeysURL, Type: String, Unset: true, Scope: PerMechanism,
			Doc: "The file: or https: URL of the issuer's JSON Web Key Set (JWKS). Required for" +
				" OAUTHBEARER, because unsigned tokens are never accepted. A token needs the claims sub," +
				" iat and exp, and an RSA, ECDSA or Ed25519 signature. The endpoint's certificate is" +
				" verified against the system's CAs, or the file in SSL_CERT_FILE."},
		{Name: OAuthSubjectClaim, Type: String, Default: "sub", Scope: PerMechanism,
			check: check{kind: notEmpty}, Doc: "The bearer token claim that contains the user name."},
		{Name: "sasl.server.callback.handler.class", Type: String, Unset: true,
			Scope: PerMechanism, check: either("", oauthValidator,
				kafkaSecurity+"plain.internals.PlainServerCallbackHandler"),
			Doc: "Not required. Only Kafka's built-in OAUTHBEARER and PLAIN handler classes are accepted."},
	}
}

func tokenDefinitions() []Definition {
	return []Definition{
		{Name: TokenExpiryMs, Type: Long, Default: "86400000", check: least(1),
			Doc: "The time in milliseconds after which a delegation token expires unless it is renewed."},
		{Name: TokenLifetimeMs, Type: Long, Default: "604800000", check: least(1),
			Doc: "The maximum lifetime of a delegation token in milliseconds, including renewals."},
		{Name: TokenSecret, Type: Password, Unset: true,
			Doc: "The secret from which delegation token HMACs are derived. It must be identical on all" +
				" nodes. If unset, delegation tokens are disabled."},
	}
}
