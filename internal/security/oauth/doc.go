// Package oauth obtains the bearer tokens of SASL OAUTHBEARER, from a file or from an OAuth 2.0
// token endpoint, and replaces them before they expire.
//
// It follows Kafka's OAuthBearerLoginCallbackHandler: the client credentials grant with a secret or
// a signed assertion, and the jwt-bearer grant. Its errors never contain a secret or a token.
//
// Read source.go first. See docs/operate/security.md.
package oauth
