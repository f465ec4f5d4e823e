package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestNodeLogins(t *testing.T) {
	const (
		jaas     = SASLJAAS + "="
		kerberos = `Krb5LoginModule required useKeyTab=true keyTab="k" principal="kafka/a"` +
			` serviceName=kafka;`
		password = `PlainLoginModule required username=u password=p user_u=p;`
		oauth    = ControllerMechanism + "=OAUTHBEARER\n"
		endpoint = oauth + oauthTokenURL + "=https://idp/token\n"
		secret   = endpoint + jaas + "OAuthBearerLoginModule required clientId=id clientSecret=s"
		grant    = endpoint + oauthRetriever + "=" + oauthPackage + "JwtBearerJwtRetriever\n"
	)
	for _, c := range [][2]string{
		{jaas + kerberos, "GSSAPI kafka/a"},
		{SASLMechanisms + "=GSSAPI,PLAIN\n" + jaas + kerberos + password, "PLAIN u"},
		{SASLMechanisms + "=SCRAM-SHA-256,GSSAPI\n" + jaas + kerberos, "GSSAPI kafka/a"},
		{ControllerMechanism + "=GSSAPI\n" + jaas + kerberos + password, "GSSAPI kafka/a"},
		{SASLMechanisms + "=SCRAM-SHA-256,GSSAPI", "has no Kerberos keys"},
		{secret + " scope=a extension_zone=b;", "OAUTHBEARER id s a map[zone:b] 5m0s"},
		{secret + ";\nlistener.name.controller.oauthbearer." + oauthClientID + "=other\n" +
			loginRefreshBuffer + "=7", "OAUTHBEARER other s  map[] 7s"},
		{secret + ` ssl.truststore.location="ca.pem";`, "trusts ca.pem, any host: false"},
		{oauth + oauthTokenURL + "=file:token", "OAUTHBEARER"},
		{grant + assertionFile + "=jwt", "grant: true"},
		{endpoint + assertionIssuer + "=me\n" + assertionKeyFile + "=key", "grant: false"},
		{oauth + jaas + "OAuthBearerLoginModule required unsecuredLoginStringClaim_sub=a;",
			"unsigned tokens are not supported"},
		{endpoint, "set the options clientId and clientSecret"},
		{grant, "an assertion requires"},
		{grant + assertionKeyFile + "=key\n" + assertionAlgorithm + "=HS256", "RS256 or ES256"},
		{secret + " extension_auth=a;", "invalid option extension_auth"},
		{secret + ";\n" + loginRefreshFactor + "=0.1", "from 0.50 to 1.00"},
		{secret + ";\n" + oauthRetriever + "=com.example.Retriever", "names a Java class"},
		{secret + ";\nsasl.login.callback.handler.class=com.example.Handler", "names a Java class"},
		{jaas + password + "\n" + ControllerMechanism + "=PLAIN\n" + oauthRetriever + "=unused\n" +
			loginRefreshFactor + "=7\nsasl.login.unknown=1", "PLAIN u"},
	} {
		if got := describeControllerLogin(c[0]); !strings.Contains(got, c[1]) {
			t.Errorf("%s\ngot %s\nwant %s", c[0], got, c[1])
		}
	}
}

func describeControllerLogin(settings string) string {
	flags := []Entry{{ProcessRoles, RoleBroker}, {QuorumVoters, "9@controller:9093"},
		{ControllerListenerNames, "CONTROLLER"},
		{ListenerProtocolMap, "PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT"}}
	for line := range strings.Lines(settings) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		flags = append(flags, Entry{name, value})
	}
	static, _, err := Load(Sources{Flags: flags})
	if err != nil {
		return err.Error()
	}
	node, _ := StaticLayers(static).Node()
	l := node.Cluster.ControllerLogin
	switch o := l.OAuth; {
	case l.Kerberos != nil:
		return l.Mechanism + " " + l.Kerberos.Principal
	case o == nil:
		return l.Mechanism + " " + l.User
	case o.TLS != nil:
		return fmt.Sprintf("trusts %s, any host: %v", o.TLS.Truststore, o.TLS.AnyHost)
	case o.Assertion != nil:
		return fmt.Sprint("grant: ", o.Assertion.Grant)
	default:
		return fmt.Sprintf("%s %s %s %s %v %v", l.Mechanism, o.ClientID, o.ClientSecret, o.Scope,
			o.Extensions, o.RefreshBuffer)
	}
}
