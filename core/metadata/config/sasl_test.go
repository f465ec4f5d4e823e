package config

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestParseJAAS(t *testing.T) {
	got, err := ParseJAAS(`a.b.Plain REQUIRED /* x="1" */ user_a = "p;\"=\\" // y
		user_b=word; Scram optional name='q';`)
	want := []LoginModule{{"Plain", []Entry{{"user_a", `p;"=\`}, {"user_b", "word"}}},
		{"Scram", []Entry{{"name", "q"}}}}
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Error(err, diff)
	}
	for _, text := range []string{`A required a="hush"`, `A a="hush";`, `A required a="hush;`,
		`A required "hush";`, `A required a=hush=;`, `;`} {
		if _, err := ParseJAAS(text); err == nil || strings.Contains(err.Error(), "hush") {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestMostSpecificPrefixWins(t *testing.T) {
	static, warnings, err := Load(Sources{File: `listeners=A.B://:1,C://:2
		listener.security.protocol.map=A.B:SASL_PLAINTEXT,C:SASL_PLAINTEXT
		connections.max.reauth.ms=1
		listener.name.a.b.connections.max.reauth.ms=2
		listener.name.a.b.scram-sha-512.connections.max.reauth.ms=3
		listener.name.d.connections.max.reauth.ms=4`})
	if err != nil || len(warnings) != 1 || !strings.Contains(warnings[0], "listener.name.d.") {
		t.Fatal(err, warnings)
	}
	node, _ := StaticLayers(static).Node()
	a, c := node.Listener("A.B").SASL.SessionMs, node.Listener("C").SASL.SessionMs
	if c[MechanismSCRAM512] != 1 || a[MechanismSCRAM256] != 2 || a[MechanismSCRAM512] != 3 {
		t.Error(a, c)
	}
}

func TestInvalidSASLSettingsAreRejected(t *testing.T) {
	const cluster = "listeners=SASL_PLAINTEXT://:1,CONTROLLER://:2\n"
	const protocols = "controller.listener.names=CONTROLLER\n" +
		"listener.security.protocol.map=SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT\n"
	for _, c := range [][2]string{
		{"sasl.enabled.mechanisms=GSSAPI", "has no Kerberos keys"},
		{"sasl.enabled.mechanisms=PLAIN", "no users"},
		{"sasl.enabled.mechanisms=OAUTHBEARER\n" + OAuthKeysURL + "=file:k", OAuthAudience},
		{"sasl.server.callback.handler.class=com.example.Own", "must be one of"},
		{cluster, "no security protocol is defined for listener CONTROLLER"},
		{cluster + protocols, "this node needs credentials"},
		{cluster + protocols + InterBrokerMechanism + "=PLAIN", "must enable the mechanism"},
		{cluster + protocols + InterBrokerProtocol + "=SSL", "none of the listeners"},
	} {
		_, _, err := Load(Sources{File: "listeners=SASL_PLAINTEXT://:1\n" + c[0]})
		if err == nil || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("%s: got %v, want %q", c[0], err, c[1])
		}
	}
}

// Each opt-out makes only its own setting optional.
func TestUnverifiedClaimsAreOptIn(t *testing.T) {
	const base = "listeners=SASL_PLAINTEXT://:1\nsasl.enabled.mechanisms=OAUTHBEARER\n" +
		OAuthKeysURL + "=file:k\n"
	const own = "listener.name.sasl_plaintext.oauthbearer."
	for text, missing := range map[string]string{
		OAuthAnyIssuer + "=true":                                      OAuthAudience,
		OAuthAnyAudience + "=true":                                    OAuthIssuer,
		OAuthAnyIssuer + "=TRUE\n" + own + OAuthAnyAudience + "=true": "",
	} {
		_, _, err := Load(Sources{File: base + text})
		if (err == nil) != (missing == "") ||
			err != nil && !strings.HasSuffix(err.Error(), "without "+missing) {
			t.Errorf("%s: got %v, want %q to be missing", text, err, missing)
		}
	}
}
