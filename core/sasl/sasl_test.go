package sasl

import (
	"crypto/ed25519"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"testing"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// now is 1,000 seconds after the Unix epoch.
const now kafka.Timestamp = 1_000_000

// store has the user from RFC 7677's example, and two tokens of that user.
type store struct {
	credential *record.UserScramCredentialRecord
}

func newStore() store {
	salt, _ := base64.StdEncoding.DecodeString("W22ZaJ0SNY7soEsUEjb6gQ==")
	return store{SHA256.Credential("user", SHA256.SaltPassword("pencil", salt, 4096), salt, 4096)}
}

func (s store) Credential(user string, mechanism int8) *record.UserScramCredentialRecord {
	if user != "user" || SCRAM(mechanism) != SHA256 {
		return nil
	}
	return s.credential
}

func (store) Token(id string) *record.DelegationTokenRecord {
	expires, ok := map[string]kafka.Timestamp{"live": now + 1, "expired": now}[id]
	if !ok {
		return nil
	}
	return &record.DelegationTokenRecord{TokenID: id, Owner: "User:user", ExpirationTimestamp: expires}
}

var (
	issuerKey = ed25519.NewKeyFromSeed(make([]byte, 32))
	inURL     = base64.RawURLEncoding.EncodeToString
	keySet    = fmt.Sprintf(`{"keys":[{"kty":"new"},{"kty":"oct","k":"c2VjcmV0","kid":"shared"},
		{"kty":"OKP","crv":"Ed25519","kid":"one","x":%q}]}`, inURL(issuerKey[32:]))
)

func newServer(t testing.TB) Server {
	keys, err := ParseKeys([]byte(keySet))
	if err != nil {
		t.Fatal(err)
	}
	return Server{Keys: func(_, _ string) *Keys { return keys },
		Node: &config.Login{User: "n=o,de", Password: "own"},
		Settings: &config.SASL{Passwords: map[string]string{"ann": "right"}, TokenSecret: "secret",
			OAuth: &config.OAuth{Issuer: "us", Audiences: []string{"x", "kafka"}, SubjectClaim: "sub",
				ClockSkewMs: 30_000}}}
}

// logIn authenticates franz-go's client, and returns the authenticated user or "".
func logIn(t *testing.T, as config.Login, byToken bool) (user string) {
	return logInAt(t, newServer(t), as, byToken)
}

func logInAt(t *testing.T, server Server, as config.Login, byToken bool) (user string) {
	x := server.Begin(as.Mechanism, "server")
	request := func(q kmsg.Request) (kmsg.Response, error) {
		message, is := q.(*kmsg.SASLAuthenticateRequest)
		if !is {
			return q.ResponseKind(), nil
		}
		r := x.Step(message.SASLAuthBytes, newStore(), now)
		if r.Failure != nil {
			return nil, ErrRejected
		}
		if r.Identity != nil {
			user = r.Identity.Principal.Name
		}
		return &kmsg.SASLAuthenticateResponse{SASLAuthBytes: r.Reply}, nil
	}
	_, err := Client{Login: as, ByToken: byToken, Nonce: "client", Request: request}.Authenticate()
	if user != "" && err != nil || user == "" && !errors.Is(err, ErrRejected) {
		t.Errorf("the server has let in %q, and the client says: %v", user, err)
	}
	return user
}

func TestPasswords(t *testing.T) {
	of := func(token string) string { return encode(TokenHMAC("secret", token)) }
	for _, c := range []struct {
		mechanism, user, password string
		byToken                   bool
		want                      string
	}{
		{"PLAIN", "ann", "right", false, "ann"},
		{"PLAIN", "ann", "righ", false, ""},
		{"PLAIN", "user", "pencil", false, ""},
		{"SCRAM-SHA-256", "user", "pencil", false, "user"},
		{"SCRAM-SHA-256", "user", "pen", false, ""},
		{"SCRAM-SHA-512", "user", "pencil", false, ""},
		{"SCRAM-SHA-256", "user", "pencil", true, ""},
		{"SCRAM-SHA-512", "n=o,de", "own", false, "n=o,de"},
		{"SCRAM-SHA-512", "n=o,de", "other", false, ""},
		{"SCRAM-SHA-512", "live", of("live"), true, "user"},
		{"SCRAM-SHA-512", "live", of("live"), false, ""},
		{"SCRAM-SHA-512", "live", of("expired"), true, ""},
		{"SCRAM-SHA-512", "expired", of("expired"), true, ""},
	} {
		as := config.Login{Mechanism: c.mechanism, User: c.user, Password: c.password}
		if got := logIn(t, as, c.byToken); got != c.want {
			t.Errorf("%+v: logged in as %q", c, got)
		}
	}
}

func TestNodeAcceptsItsOwnAndTheStoredPassword(t *testing.T) {
	server := newServer(t)
	server.Node.User = "user"
	for password, want := range map[string]string{"own": "user", "pencil": "user", "other": ""} {
		as := config.Login{Mechanism: "SCRAM-SHA-256", User: "user", Password: password}
		if got := logInAt(t, server, as, false); got != want {
			t.Errorf("%s: logged in as %q", password, got)
		}
	}
}

func TestPlainPasswordThatIsNotASCII(t *testing.T) {
	for written, want := range map[string]string{
		"süß": "süß sÃ¼Ã\u009f ", "s\xfc\xdf": "süß s\xfc\xdf ", `s\u00fc\u00df`: "süß "} {
		static, _, err := config.Load(config.Sources{File: `listeners=SASL_PLAINTEXT://:1
			sasl.enabled.mechanisms=PLAIN
			sasl.jaas.config=PlainLoginModule required user_ann="` + written + `";`})
		if err != nil {
			t.Fatal(err)
		}
		node, _ := config.StaticLayers(static).Node()
		accepted := ""
		for _, password := range []string{"süß", "sÃ¼Ã\u009f", "s\xfc\xdf", "s??"} {
			as := config.Login{Mechanism: "PLAIN", User: "ann", Password: password}
			if logInAt(t, Server{Settings: node.Listeners[0].SASL}, as, false) != "" {
				accepted += password + " "
			}
		}
		if accepted != want {
			t.Errorf("%q in the file accepts %q, want %q", written, accepted, want)
		}
	}
}

func TestSCRAMExampleOfRFC7677(t *testing.T) {
	const client, server = "rOprNGfwEbeRWgbNEkqO", "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0"
	for nonce, want := range map[string]string{
		server: "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=", "replayed": ""} {
		x := newServer(t).Begin("SCRAM-SHA-256", nonce)
		x.Step([]byte("n,,n=user,r="+client), newStore(), now)
		final := "c=biws,r=" + client + server + ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="
		if r := x.Step([]byte(final), newStore(), now); string(r.Reply) != want {
			t.Errorf("with nonce %s: %q, %v", nonce, r.Reply, r.Failure)
		}
	}
}

func TestSCRAMNonceAsOldLibrdkafkaSendsIt(t *testing.T) {
	s := newStore()
	for nonce, want := range map[string]bool{"CS": true, "CCS": true, "CSS": false, "C": false} {
		x := newServer(t).Begin("SCRAM-SHA-256", "S")
		first := x.Step([]byte("n,,n=user,r=C"), s, now)
		final := "c=biws,r=" + nonce
		proof := SHA256.mac(SHA256.SaltPassword("pencil", s.credential.Salt, 4096), "Client Key")
		subtle.XORBytes(proof, proof,
			SHA256.mac(s.credential.StoredKey, "n=user,r=C,"+string(first.Reply)+","+final))
		if r := x.Step([]byte(final+",p="+encode(proof)), s, now); (r.Identity != nil) != want {
			t.Errorf("nonce %s: %+v", nonce, r)
		}
	}
}

// token returns a valid bearer token, with one string replaced in its header or claims.
func token(old, replacement string) string {
	header, claims, _ := strings.Cut(strings.Replace(`{"alg":"EdDSA","kid":"one"} `+
		`{"sub":"ann","iss":"us","aud":"kafka","iat":900,"exp":2000}`, old, replacement, 1), " ")
	signed := inURL([]byte(header)) + "." + inURL([]byte(claims))
	return signed + "." + inURL(ed25519.Sign(issuerKey, []byte(signed)))
}

func TestBearerTokens(t *testing.T) {
	unsigned := func(token string) string { return token[:strings.LastIndexByte(token, '.')] }
	good, shared := token("", ""), unsigned(token(`EdDSA","kid":"one`, `HS256","kid":"shared`))
	for name, c := range map[string]struct{ token, want string }{
		"good":                  {good, "ann"},
		"no key id":             {token(`,"kid":"one"`, ""), "ann"},
		"several audiences":     {token(`"kafka"`, `["a","kafka"]`), "ann"},
		"expired within skew":   {token("2000", "980"), "ann"},
		"expired":               {token("2000", "960"), ""},
		"not yet valid":         {token(`"iat"`, `"nbf":1100,"iat"`), ""},
		"no expiry":             {token("exp", "x"), ""},
		"no subject":            {token(`"ann"`, "7"), ""},
		"other issuer":          {token(`"us"`, `"they"`), ""},
		"no audience":           {token("aud", "x"), ""},
		"unknown key":           {token("one", "two"), ""},
		"too long":              {token(`"iat"`, `"`+strings.Repeat("x", 1<<16)+`":1,"iat"`), ""},
		"no signature":          {unsigned(token("EdDSA", "none")) + ".", ""},
		"symmetric key":         {shared + "." + inURL(SHA256.mac([]byte("secret"), shared)), ""},
		"changed after signing": {unsigned(token("ann", "eve")) + good[len(unsigned(good)):], ""},
	} {
		as := config.Login{Mechanism: "OAUTHBEARER", Password: c.token}
		if got := logIn(t, as, false); got != c.want {
			t.Errorf("%s: logged in as %q", name, got)
		}
	}
}

// FuzzExchange checks that arbitrary messages cannot authenticate without a valid credential, and
// that every exchange ends after at most two messages.
func FuzzExchange(f *testing.F) {
	f.Add("\x00ann\x00guess", "")
	f.Add("n,a=user,n=user,r=C", "c=bixhPXVzZXIs,r=CS,p=AAAA")
	f.Add("n,,n=live,r=C,tokenauth=true", "c=biws,r=CS,p=")
	f.Add("n,,\x01auth=Bearer "+token("2000", "1")+"\x01\x01", "\x01")
	server, s := newServer(f), newStore()
	f.Fuzz(func(t *testing.T, first, second string) {
		for _, mechanism := range config.Mechanisms() {
			x := server.Begin(mechanism, "S")
			r := x.Step([]byte(first), s, now)
			if r.Failure == nil && r.Identity == nil {
				r = x.Step([]byte(second), s, now)
			}
			if r.Failure == nil && !strings.HasSuffix(first, "\x00right") {
				t.Fatalf("%s: %+v", mechanism, r)
			}
			if r.Failure != nil && strings.ContainsAny(r.Failure.Cause, "\n\x1b") {
				t.Fatalf("%s: the log gets %q", mechanism, r.Failure.Cause)
			}
		}
	})
}

func FuzzParseKeys(f *testing.F) {
	f.Add([]byte(keySet))
	f.Add([]byte(`{"keys":[{"kty":"RSA","n":"AQ","e":"AQ"},null]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		if keys, err := ParseKeys(text); err == nil && !keys.all[0].IsPublic() {
			t.Fatal("a key that is not public is kept")
		}
	})
}
