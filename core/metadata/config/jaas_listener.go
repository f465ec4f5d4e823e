package config

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"
)

// The supported login modules.
const (
	plainModule = "org.apache.kafka.common.security.plain.PlainLoginModule"
	scramModule = "org.apache.kafka.common.security.scram.ScramLoginModule"
)

// jaasSources holds a node's parsed JAAS file and the alternative decodings of its JAAS settings.
type jaasSources struct {
	// sections holds the JAAS file's sections, and err the error from loading it.
	sections []jaasSection
	err      error
	// unreadable is set if err came from reading the file rather than parsing it.
	unreadable bool
	// latin1 maps each non-ASCII sasl.jaas.config setting to its ISO 8859-1 decoding, which Apache
	// Kafka uses.
	latin1 map[string]string
	// properties holds the Java system properties.
	properties map[string]string
}

// keepLatin1 records the ISO 8859-1 decoding of a sasl.jaas.config setting if it differs from the
// UTF-8 value. If g overrides an earlier value of the setting, the earlier decoding is dropped.
func (j *jaasSources) keepLatin1(g rawSetting) {
	delete(j.latin1, g.name)
	if strings.HasSuffix(g.name, SASLJAAS) && g.latin1 != g.value {
		if j.latin1 == nil {
			j.latin1 = map[string]string{}
		}
		j.latin1[g.name] = g.latin1
	}
}

// jaasContext holds the login modules for one mechanism of one listener.
type jaasContext struct {
	modules []jaasModule
	// setting is the name of the setting that the modules came from, or empty if they came from the
	// JAAS file.
	setting string
}

func (l Layers) jaasSources() jaasSources {
	if static, ok := l.Static.(*Static); ok {
		return static.jaas
	}
	return jaasSources{}
}

// jaasContext returns the login modules for a listener and mechanism. It uses the first of these
// sources that exists, and never merges them:
//
//	listener.name.LISTENER.MECHANISM.sasl.jaas.config
//	section LISTENER.KafkaServer, else KafkaServer, of the JAAS file
//	listener.name.LISTENER.sasl.jaas.config, else sasl.jaas.config (Kafka ignores both)
func (l Layers) jaasContext(listener, mechanism string) (c jaasContext, err error) {
	own := MechanismSetting(listener, mechanism, SASLJAAS)
	for _, c.setting = range []string{own, ListenerSetting(listener, SASLJAAS), SASLJAAS} {
		if text, _, ok := l.BrokerValue(c.setting); ok {
			if c.modules, err = parseJAASValue(text); err != nil {
				return c, fmt.Errorf("%s for %s at listener %s: %w", SASLJAAS, mechanism, listener, err)
			}
			break
		}
	}
	if c.setting == own {
		return c, nil
	}
	file, name := l.jaasSources(), strings.ToLower(listener)+"."+jaasServer
	if len(modulesOf(file.sections, name)) == 0 {
		name = jaasServer
	}
	section := jaasContext{modules: modulesOf(file.sections, name)}
	if len(section.modules) == 0 {
		if len(c.modules) > 0 && file.unreadable {
			return c, nil
		}
		return c, file.err
	}
	// Fail if the setting and the file define different PLAIN users. Preferring either source could
	// admit users that the operator meant to replace.
	if users := c.users(); mechanism == MechanismPlain && len(users) > 0 &&
		(name == jaasServer || c.setting != SASLJAAS) && !maps.Equal(users, section.users()) {
		return c, fmt.Errorf("%s and section %s of the JAAS file give listener %s different PLAIN"+
			" users: remove one of them, or rename the setting to %s", c.setting, name, listener, own)
	}
	return section, nil
}

// ofClass returns the modules that match class, the fully qualified name of a Kafka login module.
// That name and its simple name (without the Java package) always match. The same simple name in
// another package matches only if no module uses the fully qualified name.
func (c jaasContext) ofClass(class string) []jaasModule {
	exact := slices.ContainsFunc(c.modules, func(m jaasModule) bool { return m.class == class })
	return slices.DeleteFunc(slices.Clone(c.modules), func(m jaasModule) bool {
		return simpleName(m.class) != simpleName(class) ||
			exact && m.class != class && m.class != simpleName(class)
	})
}

// users returns the PLAIN passwords by user. If several modules define a user, the first module
// wins. If one module defines a user twice, the last option wins.
func (c jaasContext) users() map[string]string {
	passwords := map[string]string{}
	for _, module := range slices.Backward(c.ofClass(plainModule)) {
		for _, option := range module.options {
			if user, ok := strings.CutPrefix(option.Name, "user_"); ok {
				passwords[user] = option.Value
			}
		}
	}
	return passwords
}

// credentials returns the first user name and password in a module of the given class. If there is
// none, it tries the PLAIN and then the SCRAM modules, because in Java all login modules share
// their credentials through one Subject.
func (c jaasContext) credentials(class string) (user, password string) {
	for _, m := range slices.Concat(c.ofClass(class), c.ofClass(plainModule), c.ofClass(scramModule)) {
		module := LoginModule{Options: m.options}
		if user = module.Option("username"); user != "" {
			return user, module.Option("password")
		}
	}
	return "", ""
}

// jaasWarnings warns about JAAS sections and settings that are ignored, overridden or ambiguous.
func (s *Static) jaasWarnings() (warnings []string) {
	node, _ := StaticLayers(s).Node() // Load has validated the settings
	listeners := node.Listeners
	if node.Cluster != nil {
		listeners = append(slices.Clip(listeners), node.Cluster.Controllers)
	}
	used := []string{jaasServer}
	for _, l := range listeners {
		if l.SASL == nil {
			continue
		}
		used = append(used, strings.ToLower(l.Name)+"."+jaasServer)
		if problem := l.SASL.KerberosProblem; problem != nil {
			warnings = append(warnings, "GSSAPI in "+SASLMechanisms+" has no effect: "+problem.Error())
		}
		if l.SASL.Latin1Passwords != nil {
			warnings = append(warnings, "a PLAIN user or password of listener "+l.Name+" is not ASCII."+
				` Java reads properties as ISO 8859-1, so that reading is accepted too; \uXXXX escapes in`+
				" a properties file have one meaning")
		}
	}
	if s.jaas.err != nil && len(used) > 1 {
		warnings = append(warnings, s.jaas.err.Error()+"; the file is not used")
	}
	for _, section := range s.jaas.sections {
		if !slices.Contains(used, section.name) {
			warnings = append(warnings, "section "+section.name+" of the JAAS file has no effect: this"+
				" node reads "+strings.Join(used, ", "))
		} else if _, set := s.Get(SASLJAAS); set && len(section.modules) > 0 {
			warnings = append(warnings, "section "+section.name+" of the JAAS file overrides "+SASLJAAS)
		}
	}
	return warnings
}

// Latin1 decodes the bytes of a text as ISO 8859-1, which is how Java reads a properties file.
func Latin1(text string) string {
	decoded := make([]byte, 0, len(text))
	for i := range len(text) {
		decoded = utf8.AppendRune(decoded, rune(text[i]))
	}
	return string(decoded)
}
