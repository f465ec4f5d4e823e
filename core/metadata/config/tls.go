package config

import (
	"fmt"
	"slices"
	"strings"
)

// Names of the TLS settings.
const (
	SSLAllowDNChanges         = "ssl.allow.dn.changes"
	SSLAllowSANChanges        = "ssl.allow.san.changes"
	SSLCipherSuites           = "ssl.cipher.suites"
	SSLClientAuth             = "ssl.client.auth"
	SSLEnabledProtocols       = "ssl.enabled.protocols"
	SSLEndpointIdentification = "ssl.endpoint.identification.algorithm"
	SSLKeyLocation            = "ssl.key.location"
	SSLKeyPassword            = "ssl.key.password"
	SSLKeystoreChain          = "ssl.keystore.certificate.chain"
	SSLKeystoreKey            = "ssl.keystore.key"
	SSLKeystoreLocation       = "ssl.keystore.location"
	SSLKeystorePassword       = "ssl.keystore.password"
	SSLPrincipalRules         = "ssl.principal.mapping.rules"
	SSLTruststoreCertificates = "ssl.truststore.certificates"
	SSLTruststoreLocation     = "ssl.truststore.location"
	SSLTruststorePassword     = "ssl.truststore.password"
)

func tlsDefinitions() []Definition {
	all := slices.Concat(keystoreDefinitions(), handshakeDefinitions())
	for i := range all {
		all[i].Scope = PerListener
	}
	return all
}

// keystoreDefinitions returns the keystore and truststore settings, which are all dynamic.
func keystoreDefinitions() []Definition {
	const detected = "The store format: JKS, PKCS12 or PEM. Optional, because the format is" +
		" detected from the contents."
	formats := eitherAnyCase("JKS", "PKCS12", "PEM")
	all := []Definition{
		{Name: SSLKeystoreLocation, Type: String,
			Doc: "The keystore file with the node's certificate chain and private key: PEM, PKCS#12 or" +
				" JKS. It is reloaded when it changes. If it has several keys, the client's SNI host" +
				" name selects one. After a dynamic change, the file of the static setting must still" +
				" exist at every startup." +
				" The controller listener uses it until the node has loaded its metadata. A dynamic" +
				" change needs the listener prefix and one broker's ID. In a container," +
				" KAFKA_SSL_KEYSTORE_FILENAME names a file in /etc/kafka/secrets, as do the other" +
				" _FILENAME and _CREDENTIALS variables of the apache/kafka image."},
		{Name: SSLKeyLocation, Type: String,
			Doc: "A PEM file with the private key, for use when " + SSLKeystoreLocation +
				" contains only certificates. Apache Kafka has no such setting."},
		{Name: SSLKeystorePassword, Type: Password, Doc: "The password of a PKCS#12 or JKS keystore."},
		{Name: SSLKeyPassword, Type: Password,
			Doc: "The password of a PEM or JKS private key. Defaults to the keystore password."},
		{Name: SSLKeystoreChain, Type: Password,
			Doc: "The node's certificate chain as PEM text, instead of a file."},
		{Name: SSLKeystoreKey, Type: Password, Doc: "The private key as PEM text, instead of a file."},
		{Name: "ssl.keystore.type", Type: String, Default: "JKS", check: formats, Doc: detected},
		{Name: SSLTruststoreLocation, Type: String,
			Doc: "The truststore file with the CA certificates used to verify clients and other nodes:" +
				" PEM, PKCS#12 or JKS. It is reloaded when it changes. Every certificate in it is" +
				" trusted. ssl.client.auth requires a truststore."},
		{Name: SSLTruststorePassword, Type: Password,
			Doc: "The password of a PKCS#12 or JKS truststore." +
				" For JKS it is optional, and only verifies the file's integrity."},
		{Name: SSLTruststoreCertificates, Type: Password,
			Doc: "The trusted CA certificates as PEM text, instead of a file."},
		{Name: "ssl.truststore.type", Type: String, Default: "JKS", check: formats, Doc: detected},
	}
	for i := range all {
		all[i].Unset, all[i].Update = all[i].Default == "", ClusterWide
	}
	return all
}

func handshakeDefinitions() []Definition {
	const java = "Has no effect: it selects a Java security implementation."
	return []Definition{
		{Name: SSLClientAuth, Type: String, Default: "none", Update: ClusterWide,
			check: eitherAnyCase("required", "requested", "none"),
			Doc: "Whether a client certificate (mutual TLS) is \"required\", optional (\"requested\")" +
				" or not requested (\"none\"). On a SASL_SSL listener it applies only when set with the" +
				" listener's prefix." +
				" On an SSL listener, a client without a certificate is User:ANONYMOUS."},
		{Name: SSLEnabledProtocols, Type: List, Default: "TLSv1.2,TLSv1.3",
			Update: ClusterWide, check: listOf("TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3"),
			Idle: []string{"TLSv1", "TLSv1.1"},
			Doc:  "The enabled TLS versions. Versions before TLSv1.2 are never used."},
		{Name: SSLCipherSuites, Type: List, Update: ClusterWide,
			Doc: "The enabled cipher suites, by IANA name. If empty, all secure suites are enabled." +
				" Listing any of the three TLSv1.3 suites enables all three."},
		{Name: SSLEndpointIdentification, Type: String, Default: "https",
			Update: ClusterWide, check: eitherAnyCase("https", ""),
			Doc: "Controls host name verification between nodes. With https, a node's certificate must" +
				" match the host name used to connect to it. An empty value disables the check." +
				" As in Java, the common name counts only if the certificate has no DNS subject" +
				" alternative name (SAN), and an IP address must be a SAN."},
		{Name: SSLPrincipalRules, Type: String, Default: "DEFAULT",
			Doc: "Comma-separated rules that map a client certificate's subject to a user name on an" +
				" SSL listener. A rule is RULE:pattern/replacement/ with an optional L (lower case) or U" +
				" (upper case), or DEFAULT for the whole subject. A client that matches no rule is" +
				" disconnected. Patterns use RE2 syntax, which has no lookaround."},
		{Name: SSLAllowDNChanges, Type: Boolean, Default: "false",
			Doc: "Whether a certificate reload may change the subject's distinguished name."},
		{Name: SSLAllowSANChanges, Type: Boolean, Default: "false",
			Doc: "Whether a certificate reload may remove subject alternative names."},
		{Name: "ssl.protocol", Type: String, Default: "TLSv1.3", Inert: true,
			Doc: "Has no effect: " + SSLEnabledProtocols + " selects the TLS versions."},
		{Name: "ssl.keymanager.algorithm", Type: String, Default: "SunX509",
			Inert: true, Doc: java},
		{Name: "ssl.trustmanager.algorithm", Type: String, Default: "PKIX",
			Inert: true, Doc: java},
		{Name: "ssl.secure.random.implementation", Type: String, Unset: true,
			Inert: true, Doc: java},
	}
}

// TLS holds the ssl.* settings of a listener or a client. Empty fields are unset.
type TLS struct {
	// Keystore, KeyFile and Truststore are paths; the inline fields have PEM text instead.
	Keystore, KeyFile, Truststore       string
	InlineChain, InlineKey, InlineTrust string

	KeystorePassword, KeyPassword, TruststorePassword string

	ClientAuth string
	// Protocols and CipherSuites are separated by commas.
	Protocols, CipherSuites string
	// AnyHost disables host name verification of the server's certificate.
	AnyHost bool

	AllowSubjectChanges, AllowNameChanges bool
}

// ReadTLS builds the TLS settings. The value function returns each setting or its default.
func ReadTLS(value func(name string) string) TLS { //sim:unreached the simulator has no TLS
	return TLS{
		Keystore: value(SSLKeystoreLocation), KeystorePassword: value(SSLKeystorePassword),
		KeyFile: value(SSLKeyLocation), KeyPassword: value(SSLKeyPassword),
		Truststore: value(SSLTruststoreLocation), TruststorePassword: value(SSLTruststorePassword),
		InlineChain: value(SSLKeystoreChain), InlineKey: value(SSLKeystoreKey),
		InlineTrust: value(SSLTruststoreCertificates), ClientAuth: value(SSLClientAuth),
		Protocols: value(SSLEnabledProtocols), CipherSuites: value(SSLCipherSuites),
		AnyHost:             value(SSLEndpointIdentification) == "",
		AllowSubjectChanges: value(SSLAllowDNChanges) == "true",
		AllowNameChanges:    value(SSLAllowSANChanges) == "true",
	}
}

// TLS returns the settings of a listener.
func (l Layers) TLS(listener string) TLS { //sim:unreached the simulator has no TLS
	t := ReadTLS(func(name string) string { return l.ListenerValue(listener, name) })
	// SASL_SSL ignores the unprefixed ssl.client.auth (KIP-684)
	if protocol, _ := l.protocolOf(listener); protocol == SASLSSL {
		t.ClientAuth, _, _ = l.BrokerValue(ListenerSetting(listener, SSLClientAuth))
	}
	return t
}

// PrincipalRules returns the rules of a listener.
func (l Layers) PrincipalRules(listener string) (PrincipalRules, error) {
	value := l.ListenerValue(listener, SSLPrincipalRules)
	rules, err := ParsePrincipalRules(value)
	if err != nil {
		return nil, invalid(SSLPrincipalRules, value, err.Error())
	}
	return rules, nil
}

// TLSListeners returns the names of the node's TLS listeners, including the controller listener.
func (n *Node) TLSListeners() (names []string) {
	for _, l := range n.Listeners {
		if l.Protocol.TLS() {
			names = append(names, l.Name)
		}
	}
	if n.Cluster != nil && n.Cluster.Controllers.Protocol.TLS() {
		names = append(names, n.Cluster.Controllers.Name)
	}
	return names
}

// isTLSSetting reports whether a name, with or without a listener's prefix, is one of ssl.*.
func isTLSSetting(name string) bool {
	if _, base, ok := cutPrefix(name); ok {
		name = base.Name
	}
	return strings.HasPrefix(name, "ssl.")
}

// CheckTLSChange rejects a dynamic ssl.* change unless it is for one listener of one broker,
// because only that broker can check the keystore and truststore files. Source: Kafka,
// DynamicBrokerConfig.
func CheckTLSChange(name string, allBrokers bool) error {
	problem := ""
	switch {
	case !isTLSSetting(name):
		return nil
	case !IsListenerSetting(name):
		problem = "These security configs can be dynamically updated only per-listener using the " +
			"listener prefix"
	case allBrokers:
		problem = "Cannot update these configs at default cluster level, broker id must be specified"
	default:
		return nil
	}
	return fmt.Errorf("%s: [%s]", problem, name)
}

// tlsWarnings warns about TLS settings that have no effect.
func (s *Static) tlsWarnings() (warnings []string) {
	l := StaticLayers(s)
	node, _ := l.Node() // Load has validated the settings
	listeners := node.TLSListeners()
	at := slices.IndexFunc(s.entries, func(e Entry) bool { return isTLSSetting(e.Name) })
	if at >= 0 && len(listeners) == 0 {
		return []string{s.entries[at].Name + " has no effect, and nothing is encrypted: none of the " +
			Listeners + " uses SSL or SASL_SSL"}
	}
	auth, _, _ := l.BrokerValue(SSLClientAuth)
	for _, name := range listeners {
		if !strings.EqualFold(auth, "none") && l.TLS(name).ClientAuth == "" {
			warnings = append(warnings, SSLClientAuth+" has no effect on listener "+name+
				", which uses SASL: set "+ListenerSetting(name, SSLClientAuth))
		}
	}
	return warnings
}
