package config

import (
	"fmt"
	"slices"
)

// Login holds the credentials with which a node authenticates to other nodes.
type Login struct {
	Mechanism, User, Password string
	// Kerberos is set for GSSAPI, and OAuth for OAUTHBEARER. User and Password are then empty.
	Kerberos *KerberosLogin
	OAuth    *OAuthLogin
}

// External reports whether the credentials come from a KDC or an identity provider.
func (l *Login) External() bool { return l.Kerberos != nil || l.OAuth != nil }

// login returns this node's credentials for a listener on other nodes, or nil without SASL. The
// mechanism is read from the named setting.
func (l Layers) login(listener Listener, setting string) (*Login, error) {
	if listener.SASL == nil {
		return nil, nil
	}
	enabled, noKerberos := listener.SASL.Mechanisms, listener.SASL.KerberosProblem
	if mechanism, _, _ := l.BrokerValue(setting); mechanism != "" {
		if mechanism == MechanismGSSAPI && noKerberos != nil {
			return nil, noKerberos
		}
		if !slices.Contains(enabled, mechanism) {
			return nil, invalid(setting, mechanism,
				"listener "+listener.Name+" must enable the mechanism in "+SASLMechanisms)
		}
		return l.loginWith(listener.Name, mechanism)
	}
	// Kafka's default is GSSAPI. A password comes first, because nodes without GSSAPI support use it.
	first := enabled[max(slices.IndexFunc(enabled,
		func(mechanism string) bool { return mechanism != MechanismGSSAPI }), 0)]
	login, err := l.loginWith(listener.Name, first)
	if slices.Contains(enabled, MechanismGSSAPI) && (err != nil || login.External()) {
		return l.loginWith(listener.Name, MechanismGSSAPI)
	}
	if err != nil && noKerberos != nil {
		err = fmt.Errorf("%w (GSSAPI cannot be used either: %w)", err, noKerberos)
	}
	return login, err
}

func (l Layers) loginWith(listener, mechanism string) (*Login, error) {
	context, err := l.jaasContext(listener, mechanism)
	if err != nil {
		return nil, err
	}
	setting := func(name string) string { return l.mechanismValue(listener, mechanism, name) }
	login, class := &Login{Mechanism: mechanism}, scramModule
	missing := func(options string) error {
		return fmt.Errorf(`this node needs credentials for listener %s of other nodes: set %s=%s`+
			` required %s;`, listener, MechanismSetting(listener, mechanism, SASLJAAS),
			simpleName(class), options)
	}
	switch mechanism {
	case MechanismGSSAPI:
		class = krb5LoginModule
		module, ok := context.first(class)
		if !ok {
			return nil, missing(`useKeyTab=true storeKey=true keyTab="FILE" principal="NAME"`)
		}
		login.Kerberos = new(KerberosLogin)
		*login.Kerberos, err = ParseKerberosLogin(module, setting)
		login.Kerberos.ConfigFile = l.krb5ConfigFile()
	case MechanismOAuthBearer:
		module, _ := context.first(oauthModule) // the settings alone may suffice
		login.OAuth = new(OAuthLogin)
		*login.OAuth, err = ParseOAuthLogin(module, setting)
	case MechanismPlain:
		class = plainModule
		fallthrough
	default:
		if login.User, login.Password = context.credentials(class); login.User == "" ||
			login.Password == "" {
			return nil, missing(`username="NAME" password="PASSWORD"`)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("%s credentials for listener %s of other nodes: %w", mechanism,
			listener, err)
	}
	return login, nil
}

// first returns the first module of a class.
func (c jaasContext) first(class string) (module LoginModule, ok bool) {
	for _, m := range c.ofClass(class) {
		return LoginModule{simpleName(class), m.options}, true
	}
	return module, false
}
