package nodelogin

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"odradek/core/metadata/config"
)

const (
	// oauthBytesMax limits a response or a file.
	oauthBytesMax = 1 << 20
	// tokenLifetimeMax keeps calculations with a token's lifetime from overflowing.
	tokenLifetimeMax = 10 * 365 * 24 * time.Hour
)

var errExpired = errors.New("the token has expired: check its source and this machine's clock")

// token is a JWT. It is immutable once published.
type token struct {
	text               string
	expires, refreshAt time.Time
}

func (t *token) validAt(now time.Time) bool { return t != nil && now.Before(t.expires) }

// parseToken reads a token's expiry. Only the broker verifies the signature.
func parseToken(text string, now time.Time) (*token, error) {
	parts := strings.SplitN(text, ".", 4)
	if len(parts) != 3 || strings.ContainsFunc(text, func(c rune) bool { return c <= ' ' }) {
		return nil, errors.New("the token is not a JWT: configure the provider to issue signed JWTs")
	}
	var claims struct{ Exp *float64 }
	payload, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(parts[1], "="))
	if err != nil || json.Unmarshal(payload, &claims) != nil || claims.Exp == nil {
		return nil, errors.New("the token is not a JWT with an exp claim")
	}
	seconds := min(max(*claims.Exp, 0), float64(now.Add(tokenLifetimeMax).Unix()))
	t := &token{text: text, expires: time.Unix(int64(seconds), 0)}
	if !t.validAt(now) {
		return nil, errExpired
	}
	return t, nil
}

// readFile returns the text of a file without surrounding white space.
func readFile(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	raw, err := readBounded(file)
	if err != nil {
		return "", fmt.Errorf("read %s: %w", path, err)
	}
	text, err := config.DecodeText(raw)
	return strings.TrimSpace(text), err
}

func readBounded(r io.Reader) ([]byte, error) {
	raw, err := io.ReadAll(io.LimitReader(r, oauthBytesMax+1))
	if len(raw) > oauthBytesMax {
		return nil, fmt.Errorf("the size exceeds %d bytes", oauthBytesMax)
	}
	return raw, err
}
