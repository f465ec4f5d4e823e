package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// SASL holds the authentication settings of one listener.
type SASL struct {
	// Mechanisms lists the enabled mechanisms. It is never empty.
	Mechanisms []string
	// SessionMs is the maximum session lifetime per mechanism. 0 or less means unlimited.
	SessionMs map[string]int64
	// Passwords maps PLAIN users to their passwords.
	Passwords map[string]string
	// Latin1Passwords is Passwords decoded as ISO 8859-1, which is how Apache Kafka reads a properties
	// file. Clients may authenticate with either form. The map is nil if the UTF-8 and ISO 8859-1
	// decodings agree.
	Latin1Passwords map[string]string
	// OAuth is nil unless OAUTHBEARER is enabled.
	OAuth *OAuth
	// Kerberos is nil unless this node accepts GSSAPI on the listener. KerberosProblem is why GSSAPI
	// is missing from Mechanisms although the settings enable it, or nil.
	Kerberos        *Kerberos
	KerberosProblem error
	// TokenSecret is empty if delegation tokens are disabled.
	TokenSecret     string
	ReceiveBytesMax int
	FailureDelayMs  int64
}

// OAuth holds the settings for validating bearer tokens.
type OAuth struct {
	KeysURL       string
	KeysRefreshMs int64
	// Issuer and Audiences are not checked if they are empty.
	Issuer       string
	Audiences    []string
	SubjectClaim string
	ClockSkewMs  int64
}

// staticOnly drops the dynamic settings. A data directory from Apache Kafka may contain dynamic
// SASL settings, which must not admit users that the static configuration does not.
func (l Layers) staticOnly() Layers { return Layers{Nothing{}, Nothing{}, l.Static} }

// sasl reads the settings of a listener with SASL.
func (l Layers) sasl(listener string) (*SASL, error) {
	delay, _, _ := l.BrokerValue(FailedAuthenticationDelayMs)
	s := &SASL{SessionMs: map[string]int64{}, FailureDelayMs: number(delay),
		ReceiveBytesMax: int(number(l.ListenerValue(listener, SASLReceiveBytes)))}
	s.TokenSecret, _, _ = l.BrokerValue(TokenSecret)
	for _, mechanism := range l.enabledMechanisms(listener) {
		var err error
		switch mechanism {
		case MechanismGSSAPI:
			if s.Kerberos, s.KerberosProblem = l.kerberos(listener); s.KerberosProblem != nil {
				continue // the other mechanisms still work
			}
		case MechanismPlain:
			s.Passwords, s.Latin1Passwords, err = l.passwords(listener)
		case MechanismOAuthBearer:
			if !l.onlyConnectsTo(listener) {
				s.OAuth, err = l.oauth(listener)
			}
		}
		if err != nil {
			return nil, err
		}
		s.Mechanisms = append(s.Mechanisms, mechanism)
		s.SessionMs[mechanism] = number(l.mechanismValue(listener, mechanism, MaxReauthMs))
	}
	if len(s.Mechanisms) == 0 {
		return nil, cmp.Or(s.KerberosProblem, invalid(SASLMechanisms, "",
			"listener "+listener+" needs one of "+strings.Join(Mechanisms(), ", ")))
	}
	return s, nil
}

// onlyConnectsTo reports whether a listener is the controller listener of a broker-only node.
func (l Layers) onlyConnectsTo(listener string) bool {
	return !l.Roles().Controller && slices.Contains(l.controllerNames(), listener)
}

// passwords returns the PLAIN users, decoded as UTF-8 and as ISO 8859-1.
func (l Layers) passwords(listener string) (users, latin1 map[string]string, err error) {
	context, err := l.jaasContext(listener, MechanismPlain)
	if err != nil {
		return nil, nil, err
	}
	users = context.users()
	// Having no PLAIN users is valid in two cases:
	//   - The modules come from the JAAS file and the listener also has other mechanisms, for which
	//     the file's section may be intended.
	//   - The listener is the controller listener of a broker-only node, which only connects to it.
	optional := context.setting == "" && l.ListenerValue(listener, SASLMechanisms) != MechanismPlain ||
		l.onlyConnectsTo(listener)
	if len(users) == 0 && !optional {
		return nil, nil, fmt.Errorf(`listener %s enables PLAIN but has no users: set %s=%s required`+
			` user_NAME="PASSWORD";`, listener, MechanismSetting(listener, MechanismPlain, SASLJAAS),
			simpleName(plainModule))
	}
	if modules, _ := parseJAASValue(l.jaasSources().latin1[context.setting]); len(modules) > 0 {
		latin1 = jaasContext{modules: modules}.users()
	}
	return users, latin1, nil
}

func (l Layers) oauth(listener string) (*OAuth, error) {
	text := func(name string) string { return l.mechanismValue(listener, MechanismOAuthBearer, name) }
	missing := slices.DeleteFunc([]string{OAuthKeysURL, OAuthIssuer, OAuthAudience},
		func(name string) bool {
			return text(name) != "" || name == OAuthIssuer && text(OAuthAnyIssuer) == "true" ||
				name == OAuthAudience && text(OAuthAnyAudience) == "true"
		})
	if len(missing) > 0 {
		return nil, fmt.Errorf("listener %s enables OAUTHBEARER but cannot verify tokens without %s",
			listener, strings.Join(missing, ", "))
	}
	return &OAuth{KeysURL: text(OAuthKeysURL), KeysRefreshMs: number(text(OAuthKeysRefreshMs)),
		Issuer: text(OAuthIssuer), Audiences: splitList(text(OAuthAudience)),
		SubjectClaim: text(OAuthSubjectClaim), ClockSkewMs: 1000 * number(text(OAuthClockSkew))}, nil
}
