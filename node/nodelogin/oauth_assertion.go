package nodelogin

import (
	"crypto/rand"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"github.com/youmark/pkcs8"

	"odradek/core/metadata/config"
)

// assertion returns a signed JWT that identifies the client. It reads the files each time, so that
// they can be rotated.
func assertion(a *config.OAuthAssertion, now time.Time) (string, error) {
	if a.File != "" {
		return readFile(a.File)
	}
	key, err := readKey(a.KeyFile, a.Passphrase)
	if err != nil {
		return "", fmt.Errorf("read the assertion key %s: %w", a.KeyFile, err)
	}
	template, err := readTemplate(a)
	if err != nil {
		return "", fmt.Errorf("read the assertion template %s: %w", a.TemplateFile, err)
	}
	own := map[string]any{"iat": now.Unix(), "exp": now.Add(a.Lifetime).Unix(),
		"nbf": now.Add(-a.Backdate).Unix()}
	if a.IncludeID {
		own["jti"] = rand.Text()
	}
	delete(template.Header, "alg")
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.SignatureAlgorithm(a.Algorithm),
		Key: key}, (&jose.SignerOptions{ExtraHeaders: template.Header}).WithType("JWT"))
	if err != nil {
		return "", fmt.Errorf("sign with %s and the key %s: %w", a.Algorithm, a.KeyFile, err)
	}
	return jwt.Signed(signer).Claims(template.Payload).Claims(own).Serialize()
}

// assertionTemplate holds the parts of an assertion that do not change.
type assertionTemplate struct {
	Header  map[jose.HeaderKey]any
	Payload map[string]any
}

// readTemplate returns the configured claims. As in Kafka, the file overrides the settings.
func readTemplate(a *config.OAuthAssertion) (t assertionTemplate, err error) {
	t.Payload = map[string]any{}
	for name, value := range map[string]string{"iss": a.Issuer, "sub": a.Subject, "aud": a.Audience} {
		if value != "" {
			t.Payload[name] = value
		}
	}
	if a.TemplateFile == "" {
		return t, nil
	}
	text, err := readFile(a.TemplateFile)
	if err != nil {
		return t, err
	}
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	err = decoder.Decode(&t)
	return t, err
}

func readKey(path, passphrase string) (any, error) {
	text, err := readFile(path)
	if err != nil {
		return nil, err
	}
	if !strings.Contains(text, "-----BEGIN") { // Kafka also accepts bare base64
		text = "-----BEGIN PRIVATE KEY-----\n" + text + "\n-----END PRIVATE KEY-----"
	}
	block, _ := pem.Decode([]byte(text))
	if block == nil {
		return nil, errors.New("expected a PKCS #8 key in PEM format")
	}
	return pkcs8.ParsePKCS8PrivateKey(block.Bytes, []byte(passphrase))
}
