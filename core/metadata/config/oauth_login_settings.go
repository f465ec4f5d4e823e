package config

// Names of the settings with which a node obtains bearer tokens. Source: KIP-768, KIP-1139 and
// KIP-1258.
const (
	oauthTokenURL     = "sasl.oauthbearer.token.endpoint.url"
	oauthRetriever    = "sasl.oauthbearer.jwt.retriever.class"
	oauthClientID     = "sasl.oauthbearer.client.credentials.client.id"
	oauthClientSecret = "sasl.oauthbearer.client.credentials.client.secret"
	oauthScope        = "sasl.oauthbearer.scope"
	oauthURLEncode    = "sasl.oauthbearer.header.urlencode"

	assertionFile       = "sasl.oauthbearer.assertion.file"
	assertionAlgorithm  = "sasl.oauthbearer.assertion.algorithm"
	assertionKeyFile    = "sasl.oauthbearer.assertion.private.key.file"
	assertionPassphrase = "sasl.oauthbearer.assertion.private.key.passphrase"
	assertionTemplate   = "sasl.oauthbearer.assertion.template.file"
	assertionAudience   = "sasl.oauthbearer.assertion.claim.aud"
	assertionIssuer     = "sasl.oauthbearer.assertion.claim.iss"
	assertionSubject    = "sasl.oauthbearer.assertion.claim.sub"
	assertionExpiry     = "sasl.oauthbearer.assertion.claim.exp.seconds"
	assertionNotBefore  = "sasl.oauthbearer.assertion.claim.nbf.seconds"
	assertionIncludeID  = "sasl.oauthbearer.assertion.claim.jti.include"

	loginConnectTimeout = "sasl.login.connect.timeout.ms"
	loginReadTimeout    = "sasl.login.read.timeout.ms"
	loginBackoff        = "sasl.login.retry.backoff.ms"
	loginBackoffMax     = "sasl.login.retry.backoff.max.ms"
	loginRefreshFactor  = "sasl.login.refresh.window.factor"
	loginRefreshJitter  = "sasl.login.refresh.window.jitter"
	loginRefreshPeriod  = "sasl.login.refresh.min.period.seconds"
	loginRefreshBuffer  = "sasl.login.refresh.buffer.seconds"
)

// oauthLoginDefinitions leaves the ranges to ParseOAuthLogin, so that unused settings are harmless.
func oauthLoginDefinitions() []Definition {
	all := append(assertionDefinitions(), []Definition{
		{Name: oauthTokenURL, Type: String,
			Doc: "The https: URL at which this node obtains bearer tokens for other nodes, or the" +
				" file: URL of a token. The file is read for each authentication. Set" +
				" sasl.mechanism.inter.broker.protocol and sasl.mechanism.controller.protocol to" +
				" OAUTHBEARER, and put the token's subject in super.users. An OAuthBearerLoginModule in" +
				" sasl.jaas.config supplies clientId, clientSecret, scope, extension_NAME and the" +
				" endpoint's ssl.* options. Connections end when their token expires, so an outage of" +
				" the endpoint that outlasts 15% of a token's lifetime can disconnect the nodes."},
		{Name: oauthRetriever, Type: String, Default: oauthPackage + "DefaultJwtRetriever",
			Doc: "Selects how tokens are obtained. JwtBearerJwtRetriever uses the jwt-bearer grant. Only" +
				" Kafka's built-in classes are supported."},
		{Name: oauthClientID, Type: String,
			Doc: "This node's client ID at the token endpoint. Overrides the JAAS option clientId."},
		{Name: oauthClientSecret, Type: Password,
			Doc: "This node's client secret. Overrides the JAAS option clientSecret."},
		{Name: oauthScope, Type: String,
			Doc: "The scope to request from the token endpoint. Overrides the JAAS option scope."},
		{Name: oauthURLEncode, Type: Boolean, Default: "false",
			Doc: "URL-encodes the client ID and secret in the Authorization header, as RFC 6749 requires."},
		{Name: loginConnectTimeout, Type: Int,
			Doc: "The timeout in milliseconds for connecting to the token endpoint; 10 seconds if unset."},
		{Name: loginReadTimeout, Type: Int,
			Doc: "The timeout in milliseconds for the token endpoint's response; 10 seconds if unset."},
		{Name: loginBackoff, Type: Long, Default: "100",
			Doc: "The delay in milliseconds before a failed token request is retried. It doubles with" +
				" each failure."},
		{Name: loginBackoffMax, Type: Long, Default: "10000",
			Doc: "The maximum delay in milliseconds before a failed token request is retried."},
		{Name: loginRefreshFactor, Type: Double, Default: "0.8",
			Doc: "The fraction of a bearer token's lifetime after which it is replaced, from 0.5 to 1."},
		{Name: loginRefreshJitter, Type: Double, Default: "0.05",
			Doc: "The maximum random fraction that is added to " + loginRefreshFactor + ", up to 0.25."},
		{Name: loginRefreshPeriod, Type: Short, Default: "60",
			Doc: "The minimum time in seconds before a bearer token is replaced. It is ignored if the" +
				" token does not outlast this time plus " + loginRefreshBuffer + "."},
		{Name: loginRefreshBuffer, Type: Short, Default: "300",
			Doc: "A bearer token is replaced at least this many seconds before it expires. It is ignored" +
				" if the token does not outlast this time plus " + loginRefreshPeriod + "."},
	}...)
	for i := range all {
		all[i].Unset, all[i].Scope = all[i].Default == "", PerMechanism
	}
	return all
}

func assertionDefinitions() []Definition {
	return []Definition{
		{Name: assertionFile, Type: String,
			Doc: "A file with a signed JWT that this node presents to the token endpoint instead of a" +
				" client secret. It is read for each token request."},
		{Name: assertionAlgorithm, Type: String, Default: "RS256",
			Doc: "The algorithm with which this node signs its assertions: RS256 or ES256."},
		{Name: assertionKeyFile, Type: String,
			Doc: "The PEM file with the PKCS #8 key that signs assertions. It is read for each one."},
		{Name: assertionPassphrase, Type: Password,
			Doc: "The passphrase of the key that signs assertions, if it is encrypted."},
		{Name: assertionTemplate, Type: String,
			Doc: "A JSON file whose objects header and payload are added to each assertion."},
		{Name: assertionAudience, Type: String, Doc: "The aud claim of assertions."},
		{Name: assertionIssuer, Type: String,
			Doc: "The iss claim of assertions. If it is set, they replace the client secret."},
		{Name: assertionSubject, Type: String, Doc: "The sub claim of assertions."},
		{Name: assertionExpiry, Type: Int, Default: "300", check: least(0),
			Doc: "An assertion's lifetime in seconds."},
		{Name: assertionNotBefore, Type: Int, Default: "60", check: least(0),
			Doc: "An assertion is valid from this many seconds before it was created."},
		{Name: assertionIncludeID, Type: Boolean, Default: "false",
			Doc: "Adds a random jti claim to each assertion."},
	}
}
