package scenario

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/core/base/lexer"
	"odradek/core/metadata/config"
)

// override replaces a value in the file.
type override struct {
	name, value string
	used        bool
	// rival is an override that has taken precedence in some statement, or nil.
	rival *override
}

// wholeStatements are those whose argument an override of the same name replaces.
var wholeStatements = []string{"nodes", "variant", "latency", "bandwidth", "packet-loss"}

func (p *parser) readOverrides() error {
	for _, text := range p.file.Overrides {
		name, value, _ := strings.Cut(text, "=")
		o := &override{name: strings.TrimSpace(name), value: strings.TrimSpace(value)}
		if o.name == "" || o.value == "" || len(text) > LineBytesMax {
			return fmt.Errorf("override %.60q: expected NAME=VALUE", text)
		}
		if p.findOverride(o.name) != nil {
			return fmt.Errorf("override %.60q is given twice", o.name)
		}
		p.overrides = append(p.overrides, o)
	}
	return nil
}

func (p *parser) findOverride(name string) *override {
	for _, o := range p.overrides {
		if o.name == name {
			return o
		}
	}
	return nil
}

// applyOverrides returns a statement's words with the overrides, and lists those that it applied.
func (p *parser) applyOverrides(form *Form, words []lexer.Word) (_ []lexer.Word, applied []string) {
	words = slices.Clone(words)
	if p.isExceptionalSpeed(form, words) {
		return words, nil
	}
	first := slices.IndexFunc(words, func(w lexer.Word) bool { return w.Key == "" })
	prefixes := []string{""}
	if first >= 0 {
		prefixes = []string{words[first].Value + ".", ""} // the more specific override wins
	}
	done := map[string]*override{}
	for _, prefix := range prefixes {
		for _, o := range p.overrides {
			name, matches := strings.CutPrefix(o.name, prefix)
			name = optionName(form, name)
			switch {
			case !matches || slices.Contains(p.params, o.name):
				continue
			case done[name] != nil:
				o.rival = done[name]
				continue
			case o.name == form.Name && first >= 0 && slices.Contains(wholeStatements, name):
				words[first].Value = o.value
			case takesOverride(form, words, name):
				words = withOption(form, words, lexer.Word{Key: o.name[len(prefix):], Value: o.value})
			default:
				continue
			}
			o.used = true
			done[name] = o
			applied = append(applied, o.name+"="+o.value)
		}
	}
	return words, applied
}

// isExceptionalSpeed reports whether a statement sets a speed for only a part of the cluster or of
// the run. Overrides leave it alone.
func (p *parser) isExceptionalSpeed(form *Form, words []lexer.Word) bool {
	if !slices.Contains(speedStatements, form.Name) {
		return false
	}
	return p.scope.acting || hasOption(words, "between") || hasOption(words, "on")
}

func takesOverride(form *Form, words []lexer.Word, name string) bool {
	if field, ok := findField(form.Options, name); ok {
		return field.Overridable
	}
	_, isTopicSetting := config.Topic(name)
	return (form.Name == "topic" && isTopicSetting) || (form.Name == "set" && hasOption(words, name))
}

func hasOption(words []lexer.Word, name string) bool {
	return slices.ContainsFunc(words, func(w lexer.Word) bool {
		return strings.EqualFold(w.Key, name)
	})
}

// optionName resolves an alias.
func optionName(form *Form, name string) string {
	if field, ok := findField(form.Options, strings.ToLower(name)); ok {
		return field.Name
	}
	return name
}

func withOption(form *Form, words []lexer.Word, option lexer.Word) []lexer.Word {
	words = joinKeywords(form, words)
	for i, w := range words {
		if optionName(form, w.Key) == optionName(form, option.Key) {
			words[i] = option
			return words
		}
	}
	return append(words, option)
}

// finishOverrides turns the overrides that no statement has used into broker settings.
func (p *parser) finishOverrides() error {
	for _, o := range p.overrides {
		if o.used {
			continue
		}
		value, err := p.asBrokerSetting(o)
		if err != nil {
			return fmt.Errorf("override %.60s: %w", o.name, err)
		}
		p.scope.Settings = append(p.scope.Settings, Setting{o.name, value})
	}
	return nil
}

func (p *parser) asBrokerSetting(o *override) (string, error) {
	subject, rest, dotted := strings.Cut(o.name, ".")
	_, isBrokerSetting := config.Broker(o.name)
	hasSubject := p.scope.Clients[subject] != nil || p.scope.Topics[subject] > 0
	names := p.overridableNames()
	switch {
	case slices.Contains(p.params, o.name):
		return "", fmt.Errorf("it would have no effect, because no line uses $%s", o.name)
	case o.rival != nil:
		return "", fmt.Errorf("it would have no effect, because %s takes precedence", o.rival.name)
	case slices.Contains(names, o.name) || (slices.Contains(names, rest) && !isBrokerSetting):
		return "", errors.New("it would have no effect, because no line of the file takes it")
	case p.isShadowed(o.name):
		return "", errors.New("it would have no effect, because every topic has its own value")
	case isBrokerSetting || (dotted && !hasSubject):
		return brokerSetting(o.name, o.value)
	case dotted:
		return "", Unknown("option", rest, names)
	}
	return "", Unknown("name", o.name, names)
}

// isShadowed reports whether a broker setting is only the default of one that every topic states.
func (p *parser) isShadowed(name string) bool {
	shadows := func(setting Setting) bool {
		definition, _ := config.Topic(setting.Name)
		isDefault := func(s config.Synonym) bool { return s.Name == name }
		return slices.ContainsFunc(definition.Synonyms, isDefault)
	}
	for _, s := range p.file.Statements {
		if s.Name == "topic" && !slices.ContainsFunc(s.Settings, shadows) {
			return false
		}
	}
	return len(p.scope.Topics) > 0
}

func (p *parser) overridableNames() []string {
	names := slices.Concat(wholeStatements, p.params)
	for _, form := range Statements() {
		for _, option := range form.Options {
			if option.Overridable {
				names = append(names, option.Name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
