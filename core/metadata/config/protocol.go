package config

import (
	"slices"
	"strings"
)

// Protocol is a listener's security protocol, numbered as on the wire.
type Protocol int16

// The security protocols.
const (
	Plaintext Protocol = iota
	SSL
	SASLPlaintext
	SASLSSL
)

func protocolNames() []string { return []string{"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"} }

// ParseProtocol reads Kafka's name of a protocol, in any case.
func ParseProtocol(name string) (protocol Protocol, ok bool) {
	at := slices.Index(protocolNames(), strings.ToUpper(strings.TrimSpace(name)))
	return Protocol(max(at, 0)), at >= 0
}

// String is Kafka's name of the protocol.
func (p Protocol) String() string { return protocolNames()[p] }

// TLS reports whether connections are encrypted.
func (p Protocol) TLS() bool { return p == SSL || p == SASLSSL }

// SASL reports whether clients log in.
func (p Protocol) SASL() bool { return p == SASLPlaintext || p == SASLSSL }

// protocolOf looks a listener up in listener.security.protocol.map.
func (l Layers) protocolOf(name string) (Protocol, error) {
	value, from, _ := l.BrokerValue(ListenerProtocolMap)
	for _, pair := range splitList(value) {
		listener, text, found := strings.Cut(pair, ":")
		if !found {
			return 0, invalid(ListenerProtocolMap, pair,
				"expected NAME:PROTOCOL, for example INTERNAL:PLAINTEXT")
		}
		if !strings.EqualFold(strings.TrimSpace(listener), name) {
			continue
		}
		protocol, ok := ParseProtocol(text)
		if !ok {
			return 0, invalid(ListenerProtocolMap, pair,
				"the protocol must be one of "+strings.Join(protocolNames(), ", "))
		}
		return protocol, nil
	}
	if from == FromDefault && slices.Contains(l.controllerNames(), name) && !l.namesSecurity() {
		return Plaintext, nil // as in Kafka, where nobody has written a map
	}
	return 0, invalid(ListenerProtocolMap, value, "no security protocol is defined for listener "+name+
		": add "+
		name+":PLAINTEXT")
}

// namesSecurity reports whether a listener is named after a protocol with TLS or SASL. The
// listener for controllers is then not left open by default.
func (l Layers) namesSecurity() bool {
	value, _, _ := l.BrokerValue(Listeners)
	return slices.ContainsFunc(splitList(value), func(one string) bool {
		name, _, _ := strings.Cut(one, "://")
		protocol, _ := ParseProtocol(name)
		return protocol != Plaintext
	})
}

// Listener returns the listener of a name, for clients or for controllers; the zero Listener if
// the node has none of that name.
func (n *Node) Listener(name string) Listener {
	for _, l := range n.AllListeners() {
		if l.Name == name {
			return l
		}
	}
	return Listener{}
}

// AllListeners are those for clients, and the one for controllers if there is one.
func (n *Node) AllListeners() []Listener {
	if n.Cluster == nil {
		return n.Listeners
	}
	return append(slices.Clip(n.Listeners), n.Cluster.Controllers)
}
