package config

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

const (
	oauthPackage = kafkaSecurity + "oauthbearer."
	oauthModule  = oauthPackage + "OAuthBearerLoginModule"
)

// OAuthLogin holds the settings with which a node obtains bearer tokens.
type OAuthLogin struct {
	// TokenURL is the token endpoint, or the file: URL of a token.
	TokenURL                      string
	ClientID, ClientSecret, Scope string
	// URLEncode is true if the endpoint expects ClientID and ClientSecret to be URL-encoded.
	URLEncode bool
	// Assertion, if set, replaces ClientSecret.
	Assertion *OAuthAssertion
	// Extensions are sent to the broker with the token (KIP-342).
	Extensions map[string]string
	// TLS holds the module's ssl.* options for the token endpoint. It is nil if there are none.
	TLS *TLS

	ConnectTimeout, ReadTimeout time.Duration
	// Backoff is the first delay between failed requests, and BackoffMax the longest.
	Backoff, BackoffMax time.Duration
	// A token is replaced after RefreshFactor plus up to RefreshJitter thousandths of its lifetime. If
	// possible, that is at least RefreshPeriodMin after it was obtained and RefreshBuffer before it
	// expires.
	RefreshFactor, RefreshJitter    int
	RefreshPeriodMin, RefreshBuffer time.Duration
}

// OAuthAssertion describes the JWT that identifies a client to a token endpoint (RFC 7523).
type OAuthAssertion struct {
	// Grant selects the jwt-bearer grant instead of the client credentials grant.
	Grant bool
	// File, if set, contains a signed assertion, and the following fields do not apply.
	File                                         string
	Algorithm, KeyFile, Passphrase, TemplateFile string
	Issuer, Subject, Audience                    string
	// An assertion is valid from Backdate before its creation until Lifetime after it.
	Lifetime, Backdate time.Duration
	IncludeID          bool
}

// ParseOAuthLogin reads an OAuthBearerLoginModule and the sasl.oauthbearer.* and sasl.login.*
// settings. The function setting returns "" for one that is unset.
func ParseOAuthLogin(module LoginModule, setting func(name string) string) (OAuthLogin, error) {
	r := &loginReader{setting: setting}
	either := func(name, option string) string {
		return cmp.Or(r.text(name), strings.TrimSpace(module.Option(option)))
	}
	const timeoutDefault, msMax = 10 * time.Second, 1<<31 - 1
	l := OAuthLogin{TokenURL: r.text(oauthTokenURL), ClientID: either(oauthClientID, "clientId"),
		ClientSecret: either(oauthClientSecret, "clientSecret"), Scope: either(oauthScope, "scope"),
		URLEncode:        strings.EqualFold(r.text(oauthURLEncode), "true"),
		ConnectTimeout:   cmp.Or(r.time(loginConnectTimeout, time.Millisecond, msMax), timeoutDefault),
		ReadTimeout:      cmp.Or(r.time(loginReadTimeout, time.Millisecond, msMax), timeoutDefault),
		Backoff:          r.time(loginBackoff, time.Millisecond, msMax),
		BackoffMax:       r.time(loginBackoffMax, time.Millisecond, msMax),
		RefreshFactor:    r.thousandths(loginRefreshFactor, 500, 1000),
		RefreshJitter:    r.thousandths(loginRefreshJitter, 0, 250),
		RefreshPeriodMin: r.time(loginRefreshPeriod, time.Second, 900),
		RefreshBuffer:    r.time(loginRefreshBuffer, time.Second, 3600)}
	if l.TokenURL == "" {
		return l, errors.New("set " + oauthTokenURL + ": unsigned tokens are not supported")
	}
	err := cmp.Or(l.readOptions(module), l.readGrant(r))
	return l, cmp.Or(err, r.err)
}

// readOptions reads a module's extension_* and ssl.* options.
func (l *OAuthLogin) readOptions(module LoginModule) error {
	l.Extensions = map[string]string{}
	for _, option := range module.Options {
		if isTLSSetting(option.Name) && l.TLS == nil {
			l.TLS = new(ReadTLS((&loginReader{setting: module.Option}).text))
		}
		name, ok := strings.CutPrefix(option.Name, "extension_")
		if !ok {
			continue
		}
		notLetter := func(c rune) bool { return c|0x20 < 'a' || c|0x20 > 'z' }
		notText := func(c rune) bool { return c > '~' || c < ' ' && !strings.ContainsRune("\t\r\n", c) }
		if name == "" || name == "auth" || strings.ContainsFunc(name, notLetter) ||
			option.Value == "" || strings.ContainsFunc(option.Value, notText) {
			return fmt.Errorf("invalid option %s: an extension has a name of letters other than auth,"+
				" and a value of printable ASCII", option.Name)
		}
		l.Extensions[name] = option.Value
	}
	return nil
}

// readGrant determines how the client identifies itself to the token endpoint.
func (l *OAuthLogin) readGrant(r *loginReader) error {
	class := strings.TrimPrefix(r.text(oauthRetriever), oauthPackage)
	isFile := strings.HasPrefix(strings.ToLower(l.TokenURL), "file:")
	switch class {
	case "DefaultJwtRetriever":
	case "FileJwtRetriever", "ClientCredentialsJwtRetriever", "JwtBearerJwtRetriever":
		if isFile != (class == "FileJwtRetriever") {
			return fmt.Errorf("%s does not support the scheme of %s", class, oauthTokenURL)
		}
	default:
		return fmt.Errorf("%w: %s %s", ErrNotServed, oauthRetriever, noPlugins)
	}
	if isFile {
		return nil
	}
	a := &OAuthAssertion{Grant: class == "JwtBearerJwtRetriever", File: r.text(assertionFile),
		Algorithm: strings.ToUpper(r.text(assertionAlgorithm)), KeyFile: r.text(assertionKeyFile),
		Passphrase: r.text(assertionPassphrase), TemplateFile: r.text(assertionTemplate),
		Issuer: r.text(assertionIssuer), Subject: r.text(assertionSubject),
		Audience: r.text(assertionAudience), Lifetime: r.time(assertionExpiry, time.Second, 86400),
		Backdate:  r.time(assertionNotBefore, time.Second, 3600),
		IncludeID: strings.EqualFold(r.text(assertionIncludeID), "true")}
	switch {
	case !a.Grant && a.File == "" && a.Issuer == "":
		if l.ClientID == "" || l.ClientSecret == "" {
			return fmt.Errorf("set the options clientId and clientSecret of %s, or %s and %s",
				simpleName(oauthModule), oauthClientID, oauthClientSecret)
		}
		return nil
	case a.File == "" && a.KeyFile == "":
		return fmt.Errorf("an assertion requires %s or %s", assertionKeyFile, assertionFile)
	case a.Algorithm != "RS256" && a.Algorithm != "ES256":
		return invalid(assertionAlgorithm, a.Algorithm, "must be RS256 or ES256")
	}
	l.Assertion = a
	return nil
}

// loginReader reads settings with their defaults, and keeps the first error.
type loginReader struct {
	setting func(name string) string
	err     error
}

func (r *loginReader) text(name string) string {
	value := strings.TrimSpace(r.setting(name))
	if d, ok := Broker(name); ok && value == "" {
		return d.Default
	}
	return value
}

func (r *loginReader) thousandths(name string, low, high int) int {
	text := r.text(name)
	fraction, err := strconv.ParseFloat(text, 64) //tidy:allow float only real nodes use the result
	value := int(1000 * fraction)                 //tidy:allow float only real nodes use the result
	if err != nil || value < low || value > high {
		r.err = cmp.Or(r.err, invalid(name, text,
			fmt.Sprintf("must be from %d.%02d to %d.%02d", low/1000, low%1000/10, high/1000, high%1000/10)))
	}
	return value
}

func (r *loginReader) time(name string, unit time.Duration, high int) time.Duration {
	text := r.text(name)
	value, err := strconv.Atoi(cmp.Or(text, "0"))
	if err != nil || value < 0 || value > high {
		r.err = cmp.Or(r.err, invalid(name, text, fmt.Sprint("must be from 0 to ", high)))
	}
	return time.Duration(value) * unit
}
