package config

import "strings"

// Scope specifies whether a node setting can be overridden per listener.
type Scope int8

// The scopes. Source: KIP-103, KIP-226.
const (
	// PerNode settings have one value for the node.
	PerNode Scope = iota
	// PerListener settings can be overridden by listener.name.LISTENER.SETTING.
	PerListener
	// PerMechanism settings can be overridden further by listener.name.LISTENER.MECHANISM.SETTING.
	PerMechanism
)

const listenerPrefix = "listener.name."

// ListenerSetting returns the name of a setting with a listener's prefix.
func ListenerSetting(listener, name string) string {
	return listenerPrefix + strings.ToLower(listener) + "." + name
}

// MechanismSetting returns the name of a setting for one SASL mechanism of one listener.
func MechanismSetting(listener, mechanism, name string) string {
	return ListenerSetting(listener, strings.ToLower(mechanism)+"."+name)
}

// IsListenerSetting reports whether a name has a listener prefix.
func IsListenerSetting(name string) bool { return strings.HasPrefix(name, listenerPrefix) }

// ListenerValue returns a listener's override of a setting, or else the node's value, or else "".
// The setting's scope must not be PerNode.
func (l Layers) ListenerValue(listener, name string) string {
	value, _, ok := l.BrokerValue(ListenerSetting(listener, name))
	if !ok {
		value, _, _ = l.BrokerValue(name)
	}
	return value
}

// mechanismValue is like ListenerValue for a PerMechanism setting.
func (l Layers) mechanismValue(listener, mechanism, name string) string {
	if value, _, ok := l.BrokerValue(MechanismSetting(listener, mechanism, name)); ok {
		return value
	}
	return l.ListenerValue(listener, name)
}

// prefixed returns the definition of a setting with a listener prefix. The definition has no
// default, because the unprefixed setting is the fallback.
func prefixed(name string) (*Definition, bool) {
	_, base, ok := cutPrefix(name)
	if !ok {
		return nil, false
	}
	own := *base
	own.Name, own.Default, own.Unset = name, "", true
	return &own, true
}

// cutPrefix splits listener.name.OWNER.SETTING, where OWNER is a listener or LISTENER.MECHANISM.
// Names of listeners may contain dots.
func cutPrefix(name string) (owner string, base *Definition, ok bool) {
	rest, ok := strings.CutPrefix(name, listenerPrefix)
	for i := 1; ok && i < len(rest); i++ {
		if rest[i] != '.' {
			continue
		}
		if d, found := brokerIndex[rest[i+1:]]; found && d.Scope != PerNode {
			return rest[:i], d, true
		}
	}
	return "", nil, false
}

// strayPrefixes warns about settings for listeners or mechanisms that the node does not have. A
// mistyped prefix would otherwise silently weaken a listener's security.
func (s *Static) strayPrefixes() (warnings []string) {
	value, _, _ := StaticLayers(s).BrokerValue(Listeners)
	endpoints, _ := parseEndpoints(Listeners, value) // Load has validated the listeners
	// A broker-only node does not open the controller listeners, but uses their settings to connect to
	// the controllers.
	if l := StaticLayers(s); !l.Roles().Controller {
		for _, name := range l.controllerNames() {
			endpoints = append(endpoints, endpoint{name: name})
		}
	}
	needs := map[string]Scope{}
	for _, e := range endpoints {
		needs[strings.ToLower(e.name)] = PerListener
		for _, mechanism := range Mechanisms() {
			needs[strings.ToLower(e.name+"."+mechanism)] = PerMechanism
		}
	}
	for _, entry := range s.entries {
		owner, base, ok := cutPrefix(entry.Name)
		if scope, known := needs[owner]; ok && (!known || base.Scope < scope) {
			warnings = append(warnings, entry.Name+" has no effect: "+owner+
				" is not the lower-case name of one of the "+Listeners)
		}
	}
	return warnings
}
