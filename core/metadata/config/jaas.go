package config

import (
	"fmt"
	"slices"
	"strings"
)

// LoginModule is one entry of a JAAS configuration, the format in which Kafka takes credentials:
//
//	org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b";
type LoginModule struct {
	// Class is the Java class name without its package, such as PlainLoginModule.
	Class   string
	Options []Entry
}

// Option returns the value of an option, or "" if it is absent.
func (m LoginModule) Option(name string) string {
	for _, option := range slices.Backward(m.Options) {
		if option.Name == name {
			return option.Value
		}
	}
	return ""
}

// ParseJAAS reads the value of sasl.jaas.config. Its errors never quote the text, which holds
// passwords.
func ParseJAAS(text string) (modules []LoginModule, err error) {
	parsed, err := parseJAASValue(text)
	for _, module := range parsed {
		modules = append(modules, LoginModule{simpleName(module.class), module.options})
	}
	return modules, err
}

// jaasModule is a parsed login module with its full class name and control flag.
type jaasModule struct {
	class, flag string
	options     []Entry
}

func simpleName(class string) string { return class[strings.LastIndexByte(class, '.')+1:] }

func parseJAASValue(text string) ([]jaasModule, error) {
	tokens, err := jaasTokens(text)
	if err != nil {
		return nil, err
	}
	return parseModules(tokens)
}

func parseModules(tokens []jaasToken) (modules []jaasModule, err error) {
	for len(tokens) > 0 {
		end := indexOfMark(tokens, ';')
		if end < 0 {
			return nil, fmt.Errorf("line %d: a login module must end with a semicolon",
				tokens[len(tokens)-1].line)
		}
		module, err := parseModule(tokens[:end], tokens[0].line)
		if err != nil {
			return nil, err
		}
		modules, tokens = append(modules, module), tokens[end+1:]
	}
	return modules, nil
}

func parseModule(tokens []jaasToken, line int) (m jaasModule, err error) {
	flags := []string{"required", "requisite", "sufficient", "optional"}
	if len(tokens) < 2 || tokens[0].mark != 0 ||
		!slices.Contains(flags, strings.ToLower(tokens[1].text)) {
		return m, fmt.Errorf(`line %d: expected a login module: CLASS required name="value" ...;`, line)
	}
	m.class, m.flag = tokens[0].text, tokens[1].text
	for option := range slices.Chunk(tokens[2:], 3) {
		if len(option) < 3 || option[0].mark != 0 || option[1].mark != '=' || option[2].mark != 0 {
			return m, fmt.Errorf(`line %d: option %d of the login module is not name="value"`,
				option[0].line, len(m.options)+1)
		}
		m.options = append(m.options, Entry{option[0].text, option[2].text})
	}
	return m, nil
}

func indexOfMark(tokens []jaasToken, mark byte) int {
	return slices.IndexFunc(tokens, func(t jaasToken) bool { return t.mark == mark })
}
