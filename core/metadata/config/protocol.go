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

// ParseProtocol parses Kafka's name for a protocol, ignoring case.
func ParseProtocol(name string) (protocol Protocol, ok bool) {
	at := slices.Index(protocolNames(), strings.ToUpper(strings.TrimSpace(name)))
	return Protocol(max(at, 0)), at >= 0
}

// String returns Kafka's name for the protocol.
func (p Protocol) String() string { return protocolNames()[p] }

// TLS reports whether connections are encrypted.
func (p Protocol) TLS() bool { return p == SSL || p == SASLSSL }

// SASL reports whether clients authenticate with SASL.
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
	if from == FromDefault && slices.Contains(l.controllerNames(), name) && !l.hasSecureListener() {
		return Plaintext, nil // Kafka's default when the map is not set
	}
	return 0, invalid(ListenerProtocolMap, value, "no security protocol is defined for listener "+name+
		": add "+name+":SASL_SSL or "+name+":SSL, or "+name+":PLAINTEXT to leave it unauthenticated")
}

// hasSecureListener reports whether a listener is named after a protocol with TLS or SASL. If so,
// the controller listener does not default to PLAINTEXT.
func (l Layers) hasSecureListener() bool {
	value, _, _ := l.BrokerValue(Listeners)
	return slices.ContainsFunc(splitList(value), func(one string) bool {
		name, _, _ := strings.Cut(one, "://")
		protocol, _ := ParseProtocol(name)
		return protocol != Plaintext
	})
}

// Listener returns the named client or controller listener, or the zero Listener if there is none.
func (n *Node) Listener(name string) Listener {
	for _, l := range n.AllListeners() {
		if l.Name == name {
			return l
		}
	}
	return Listener{}
}

// AllListeners returns the client listeners and the controller listener, if any.
func (n *Node) AllListeners() []Listener {
	if n.Cluster == nil {
		return n.Listeners
	}
	return append(slices.Clip(n.Listeners), n.Cluster.Controllers)
}
