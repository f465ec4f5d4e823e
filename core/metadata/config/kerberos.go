package config

import (
	"cmp"
	"fmt"
	"strings"
)

// Names of the Kerberos settings. Source: Kafka 4.4.
const (
	KerberosRules       = "sasl.kerberos.principal.to.local.rules"
	KerberosServiceName = "sasl.kerberos.service.name"
)

// krb5LoginModule is the JDK's login module for Kerberos.
const krb5LoginModule = "com.sun.security.auth.module.Krb5LoginModule"

// AnyPrincipal is the value of the principal option that selects every principal in the keytab.
const AnyPrincipal = "*"

// Kerberos holds the settings with which a listener accepts Kerberos tickets.
type Kerberos struct {
	Listener string
	// Principal is the listener's name, with or without a realm, or AnyPrincipal.
	Principal string
	// ServiceName is the first component of the names for which the listener accepts tickets.
	ServiceName string
	// Keytab is the path of the listener's keys. If it is empty, krb5.conf determines it.
	Keytab string
	// ConfigFile is the path of krb5.conf. If it is empty, the system's file is used.
	ConfigFile string
	// DefaultRealm, if not empty, overrides the default realm of krb5.conf.
	DefaultRealm string
	Rules        ShortNameRules
}

func kerberosDefinitions() []Definition {
	const restart = "Kerberos is configured at startup"
	return []Definition{
		{Name: KerberosRules, Type: List, Default: "DEFAULT", Scope: PerListener,
			FixedHere: restart,
			Doc: "The rules that map a Kerberos principal to a user name. The first matching rule" +
				" applies, and a principal that matches none is rejected. DEFAULT maps NAME@REALM and" +
				" NAME/HOST@REALM to NAME in the default realm. Other rules have the form" +
				" RULE:[COMPONENTS:FORMAT](PATTERN)s/FROM/TO/g/L. In FORMAT, $0 is the realm, and $1 and" +
				" $2 are the components. Everything after FORMAT is optional: g replaces all matches," +
				" and L or U changes the case. Patterns use RE2 syntax, and a rule cannot contain a" +
				" comma."},
		{Name: KerberosServiceName, Type: String, Unset: true, Scope: PerMechanism,
			FixedHere: restart,
			Doc: "The first component of the brokers' Kerberos principals, such as kafka. The" +
				" serviceName option of the Krb5LoginModule can set it instead. A broker's module needs" +
				" useKeyTab=true and principal. Its keyTab defaults to default_keytab_name in krb5.conf," +
				" or else ~/krb5.keytab." +
				" The node reads the krb5.conf in -Djava.security.krb5.conf of KAFKA_OPTS, in" +
				" KRB5_CONFIG, or else in /etc, where it may be absent. Its default_realm, clockskew" +
				" (300 seconds) and permitted_enctypes (AES) apply to incoming tickets." +
				" -Djava.security.krb5.realm overrides default_realm."},
	}
}

// krb5Module returns the first Krb5LoginModule that applies to a listener.
func (l Layers) krb5Module(listener string) (module LoginModule, found bool, err error) {
	context, err := l.jaasContext(listener, MechanismGSSAPI)
	if err == nil {
		module, found = context.first(krb5LoginModule)
	}
	return module, found, err
}

// krb5ConfigFile returns the path of krb5.conf from the Java options, or "".
func (l Layers) krb5ConfigFile() string {
	return l.jaasSources().properties["java.security.krb5.conf"]
}

// kerberos returns a listener's settings for GSSAPI. They are nil for a listener that this node
// only connects to, which needs no service keys.
func (l Layers) kerberos(listener string) (*Kerberos, error) {
	module, found, err := l.krb5Module(listener)
	if err == nil && !found {
		err = fmt.Errorf(`listener %s has no Kerberos keys: set %s=%s required useKeyTab=true`+
			` keyTab="PATH" principal="kafka/HOST@REALM";`, listener,
			MechanismSetting(listener, MechanismGSSAPI, SASLJAAS), simpleName(krb5LoginModule))
	}
	if err != nil || l.onlyConnectsTo(listener) {
		return nil, err
	}
	properties := l.jaasSources().properties
	k := &Kerberos{Listener: listener, Keytab: module.Option("keyTab"), ConfigFile: l.krb5ConfigFile(),
		Principal:    cmp.Or(properties["sun.security.krb5.principal"], module.Option("principal")),
		DefaultRealm: properties["java.security.krb5.realm"]}
	if k.Principal == "" || !strings.EqualFold(module.Option("useKeyTab"), "true") {
		return nil, fmt.Errorf("the Krb5LoginModule of listener %s needs the options principal and"+
			" useKeyTab=true, because only a keytab can verify tickets", listener)
	}
	// As in Kafka, the principal determines the service. The setting names the service of other nodes.
	k.ServiceName, _, _ = strings.Cut(strings.ReplaceAll(k.Principal, "@", "/"), "/")
	if k.Principal == AnyPrincipal {
		k.ServiceName = cmp.Or(module.Option("serviceName"),
			l.mechanismValue(listener, MechanismGSSAPI, KerberosServiceName))
	}
	if k.ServiceName == "" {
		return nil, fmt.Errorf("principal %q of listener %s names no service: set %s", k.Principal,
			listener, KerberosServiceName)
	}
	rules := l.ListenerValue(listener, KerberosRules)
	if k.Rules, err = ParseShortNameRules(rules); err != nil {
		return nil, invalid(KerberosRules, rules, err.Error())
	}
	return k, nil
}

// enabledMechanisms returns the mechanisms that a listener's settings list. Kafka's default is
// GSSAPI, so a Krb5LoginModule adds it to the default.
func (l Layers) enabledMechanisms(listener string) []string {
	if own, _, _ := l.BrokerValue(ControllerMechanism); own != "" && l.onlyConnectsTo(listener) {
		// As in Kafka, sasl.enabled.mechanisms does not apply to outgoing connections.
		return splitList(own)
	}
	enabled := splitList(l.ListenerValue(listener, SASLMechanisms))
	_, own := l.Static.Get(ListenerSetting(listener, SASLMechanisms))
	_, shared := l.Static.Get(SASLMechanisms)
	if _, found, _ := l.krb5Module(listener); found && !own && !shared {
		return append(enabled, MechanismGSSAPI)
	}
	return enabled
}
