package config

import (
	"cmp"
	"fmt"
	"slices"
)

// Login holds the credentials with which a node authenticates to other nodes.
type Login struct{ Mechanism, User, Password string }

// login returns this node's credentials for a listener on other nodes, or nil without SASL. The
// mechanism is read from the named setting.
func (l Layers) login(listener Listener, setting string) (*Login, error) {
	if listener.SASL == nil {
		return nil, nil
	}
	mechanism, _, _ := l.BrokerValue(setting)
	mechanism = cmp.Or(mechanism, listener.SASL.Mechanisms[0])
	if !slices.Contains(listener.SASL.Mechanisms, mechanism) || mechanism == MechanismOAuthBearer {
		return nil, invalid(setting, mechanism,
			"nodes must authenticate with PLAIN or SCRAM, and listener "+
				listener.Name+" must enable the mechanism in "+SASLMechanisms)
	}
	context, err := l.jaasContext(listener.Name, mechanism)
	if err != nil {
		return nil, err
	}
	login, class := &Login{Mechanism: mechanism}, scramModule
	if mechanism == MechanismPlain {
		class = plainModule
	}
	login.User, login.Password = context.credentials(class)
	if login.User == "" || login.Password == "" {
		return nil, fmt.Errorf(`this node needs credentials for listener %s of other nodes: set %s=%s`+
			` required username="NAME" password="PASSWORD";`, listener.Name,
			MechanismSetting(listener.Name, mechanism, SASLJAAS), simpleName(class))
	}
	return login, nil
}
