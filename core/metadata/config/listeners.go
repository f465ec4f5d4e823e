package config

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Listener is a listener's bind address, advertised address and security protocol.
type Listener struct {
	// Name is upper-case and unique.
	Name string
	// Host is empty for all interfaces. Port is 0 for any free port.
	Host string
	Port uint16
	// AdvertisedHost is the host that clients connect to. It is empty for a wildcard listener without
	// advertised.listeners, in which case the broker advertises the local address of each client's
	// connection. For clusters, see Layers.WildcardHost.
	AdvertisedHost string
	// AdvertisedPort is 0 to advertise the port actually bound.
	AdvertisedPort uint16
	Protocol       Protocol
	// SASL is nil unless the protocol uses SASL.
	SASL *SASL
}

// Address returns host:port, with brackets around an IPv6 address.
func (l Listener) Address() string { return JoinHostPort(l.Host, l.Port) }

// JoinHostPort returns host:port, with brackets around an IPv6 address.
func JoinHostPort(host string, port uint16) string {
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	return host + ":" + strconv.Itoa(int(port))
}

// endpoint is one NAME://host:port.
type endpoint struct {
	name string
	host string
	port uint16
}

// parseEndpoint parses NAME://host:port.
func parseEndpoint(setting, text string) (endpoint, error) {
	wrong := func(problem string) (endpoint, error) {
		return endpoint{}, invalid(setting, text, problem)
	}
	name, rest, found := strings.Cut(text, "://")
	if !found || name == "" {
		return wrong("expected NAME://host:port, for example PLAINTEXT://127.0.0.1:9092")
	}
	colon := strings.LastIndexByte(rest, ':')
	if colon < 0 {
		return wrong("the port is missing: use " + text + ":9092, or :0 for any free port")
	}
	port, err := strconv.ParseUint(rest[colon+1:], 10, 16)
	if err != nil {
		return wrong(fmt.Sprintf("%q is not a port: expected a number from 0 to 65535", rest[colon+1:]))
	}
	host := rest[:colon]
	if inner, ok := strings.CutPrefix(host, "["); ok {
		host, ok = strings.CutSuffix(inner, "]")
		if !ok || !strings.Contains(host, ":") || strings.Trim(host, "0123456789abcdefABCDEF:.") != "" {
			return wrong("brackets must contain an IPv6 address, for example [::1]")
		}
	} else if strings.Contains(host, ":") {
		return wrong("an IPv6 address must be in brackets, for example [::1]:9092")
	}
	if strings.ContainsAny(host, " \t/@?#") {
		return wrong(fmt.Sprintf("%q is not a host name or address", host))
	}
	return endpoint{strings.ToUpper(name), host, uint16(port)}, nil
}

// parseEndpoints parses a list of endpoints with unique names.
func parseEndpoints(setting, value string) ([]endpoint, error) {
	var endpoints []endpoint
	for _, text := range splitList(value) {
		parsed, err := parseEndpoint(setting, text)
		if err != nil {
			return nil, err
		}
		same := func(e endpoint) bool { return e.name == parsed.name }
		if slices.ContainsFunc(endpoints, same) {
			return nil, invalid(setting, text, "duplicate listener name "+parsed.name+
				": give each listener a unique name, and use "+ListenerProtocolMap+
				" to set its security protocol")
		}
		endpoints = append(endpoints, parsed)
	}
	return endpoints, nil
}

// isWildcard reports whether a host means all interfaces.
func isWildcard(host string) bool { return strings.Trim(host, "0.:") == "" }

// listeners builds the client listeners from listeners, advertised.listeners and the protocol map.
func (l Layers) listeners() ([]Listener, error) {
	value, _, _ := l.BrokerValue(Listeners)
	endpoints, err := parseEndpoints(Listeners, value)
	if err != nil {
		return nil, err
	}
	controllers := l.controllerNames()
	var result []Listener
	for _, e := range endpoints {
		if slices.Contains(controllers, e.name) {
			continue
		}
		listener, err := l.listenerAt(e)
		if err != nil {
			return nil, err
		}
		for _, other := range result {
			if e.port != 0 && e.port == other.Port && listener.Host == other.Host {
				return nil, invalid(Listeners, value,
					fmt.Sprintf("%s and %s have the same address", other.Name, e.name))
			}
		}
		result = append(result, listener)
	}
	if broker := l.Roles().Broker; !broker && len(result) > 0 {
		return nil, invalid(Listeners, value, "a controller-only node cannot have client listeners:"+
			" list only CONTROLLER://host:port, or add broker to "+ProcessRoles)
	} else if broker && len(result) == 0 {
		return nil, invalid(Listeners, value,
			"a broker requires a client listener, for example PLAINTEXT://127.0.0.1:9092")
	}
	return result, l.advertise(result)
}

// listenerAt returns the listener for an endpoint, advertising its bind address.
func (l Layers) listenerAt(e endpoint) (Listener, error) {
	protocol, err := l.protocolOf(e.name)
	listener := Listener{Name: e.name, Host: e.host, Port: e.port, AdvertisedHost: e.host,
		AdvertisedPort: e.port, Protocol: protocol}
	if isWildcard(e.host) {
		listener.Host, listener.AdvertisedHost = "", ""
	}
	if protocol.SASL() {
		listener.SASL, err = l.staticOnly().sasl(e.name)
	}
	return listener, err
}

// advertise applies advertised.listeners.
func (l Layers) advertise(listeners []Listener) error {
	value, _, _ := l.BrokerValue(AdvertisedListeners)
	endpoints, err := parseEndpoints(AdvertisedListeners, value)
	if err != nil {
		return err
	}
	controllers := l.controllerNames()
	for _, e := range endpoints {
		if slices.Contains(controllers, e.name) {
			continue
		}
		at := slices.IndexFunc(listeners, func(l Listener) bool { return l.Name == e.name })
		if at < 0 {
			return invalid(AdvertisedListeners, value,
				e.name+" is not one of the "+Listeners+": add it there, or remove it here")
		}
		if e.host != "" && isWildcard(e.host) {
			return invalid(AdvertisedListeners, value, fmt.Sprintf(
				"clients cannot connect to %q: use a host name or address that they can reach", e.host))
		}
		listeners[at].AdvertisedHost, listeners[at].AdvertisedPort = e.host, e.port
	}
	return nil
}

func invalid(setting, value, problem string) error {
	return &InvalidValue{Name: setting, Value: strconv.Quote(value), Problem: problem}
}
