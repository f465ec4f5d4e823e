package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// jaasServer names the JAAS file section that applies to all listeners. A section named
// LISTENER.KafkaServer, with the listener's name in lower case, overrides it for that listener.
const jaasServer = "KafkaServer"

// JAASFile is the file named by the system property java.security.auth.login.config. The zero value
// means no file.
type JAASFile struct {
	// Name is used only in messages.
	Name, Text string
	// Err is the error from reading the file. As in Java, it matters only if a listener needs the
	// file.
	Err error
	// Properties holds the system properties that replace ${name} in values.
	Properties map[string]string
}

// jaasSection is NAME { MODULE... }; in a JAAS file.
type jaasSection struct {
	name    string
	modules []jaasModule
}

// serverSections parses the file, and returns the sections for brokers with properties expanded.
func (f JAASFile) serverSections() ([]jaasSection, error) {
	if f.Err != nil {
		return nil, fmt.Errorf("JAAS file: %w", f.Err)
	}
	sections, err := parseJAASFile(f.Text)
	if err != nil {
		return nil, fmt.Errorf("JAAS file %s: %w", f.Name, err)
	}
	sections = slices.DeleteFunc(sections, func(s jaasSection) bool {
		return !strings.HasSuffix(strings.ToLower(s.name), strings.ToLower(jaasServer))
	})
	for _, section := range sections {
		for _, module := range section.modules {
			for i, option := range module.options {
				if module.options[i].Value, err = ExpandProperties(option.Value, f.Properties); err != nil {
					return nil, fmt.Errorf("JAAS file %s: section %s: %w", f.Name, section.name, err)
				}
			}
		}
	}
	return sections, nil
}

func parseJAASFile(text string) (sections []jaasSection, err error) {
	tokens, err := jaasTokens(text)
	seen := map[string]bool{}
	for len(tokens) > 0 {
		name, end := tokens[0], indexOfMark(tokens, '}')
		if name.mark != 0 || end < 2 || tokens[1].mark != '{' {
			return nil, fmt.Errorf("line %d: expected a section of the form NAME { ... };", name.line)
		}
		if seen[name.text] {
			return nil, fmt.Errorf("line %d: section %s appears twice: keep one", name.line, name.text)
		}
		seen[name.text] = true
		modules, err := parseModules(tokens[2:end])
		if err != nil {
			return nil, err
		}
		sections, tokens = append(sections, jaasSection{name.text, modules}), tokens[end+1:]
		for len(tokens) > 0 && tokens[0].mark == ';' {
			tokens = tokens[1:]
		}
	}
	return sections, err
}

// modulesOf returns the modules of a section. Java treats an empty section as missing.
func modulesOf(sections []jaasSection, name string) []jaasModule {
	for _, section := range sections {
		if section.name == name {
			return section.modules
		}
	}
	return nil
}

// JAASSection returns the login modules of the named section of a JAAS file, formatted as a value
// of sasl.jaas.config. The value is empty if there is no such section. References to ${properties}
// are not expanded.
func JAASSection(file, name string) (value string, err error) {
	sections, err := parseJAASFile(file)
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`)
	quote := func(text string) string { return ` "` + escape.Replace(text) + `"` }
	var text strings.Builder
	for _, module := range modulesOf(sections, name) {
		text.WriteString(quote(module.class) + quote(module.flag))
		for _, option := range module.options {
			text.WriteString(quote(option.Name) + "=" + quote(option.Value))
		}
		text.WriteByte(';')
	}
	return text.String(), err
}

// ExpandProperties replaces ${name} with a Java system property and ${/} with a slash. It leaves
// ${{text}} and an unclosed ${ unchanged. It fails if a property is undefined or a non-empty value
// expands to nothing.
func ExpandProperties(value string, properties map[string]string) (string, error) {
	var out strings.Builder
	for rest := value; rest != ""; {
		before, inner, _ := strings.Cut(rest, "${")
		closing := "}"
		if strings.HasPrefix(inner, "{") {
			closing = "}}"
		}
		name, after, closed := strings.Cut(inner, closing)
		property, defined := properties[name]
		switch {
		case !closed || closing == "}}":
			out.WriteString(rest[:len(rest)-len(after)])
		case name == "/":
			out.WriteString(before + "/")
		case defined:
			out.WriteString(before + property)
		default:
			return "", fmt.Errorf("the property ${%s} is not defined: add -D%[1]s=VALUE to KAFKA_OPTS", name)
		}
		rest = after
	}
	if out.Len() == 0 && value != "" {
		return "", errors.New(value + " is empty: give the property a value in KAFKA_OPTS")
	}
	return out.String(), nil
}
