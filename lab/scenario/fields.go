package scenario

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/core/base/lexer"
)

// parseFields assigns words to the arguments and options of a statement's form.
func (p *parser) parseFields(s *Statement, words []lexer.Word) error {
	var args []lexer.Word
	for _, w := range joinKeywords(s.Form, words) {
		if isBare(w) && strings.HasPrefix(w.Value, "=") {
			return errors.New("write an option as NAME=VALUE, without spaces")
		}
		if w.Key == "" {
			args = append(args, w)
		} else if err := p.parseOption(s, w); err != nil {
			return err
		}
	}
	if err := p.parseArgs(s, args); err != nil {
		return err
	}
	for _, option := range s.Form.Options {
		if option.Required && !s.Has(option.Name) {
			return usageError(s, "%s is missing", option.Usage())
		}
	}
	return nil
}

// joinKeywords turns "for 5s" into for=5s, so that all statements accept the spelling of faults.
func joinKeywords(form *Form, words []lexer.Word) (joined []lexer.Word) {
	for i := 0; i < len(words); i++ {
		w := words[i]
		_, isOption := findField(form.Options, w.Value)
		isKeyword := isBare(w) && isOption && (w.Value == "for" || w.Value == "within")
		if isKeyword && i+1 < len(words) && isBare(words[i+1]) {
			i++
			w = lexer.Word{Key: w.Value, Value: words[i].Value}
		}
		joined = append(joined, w)
	}
	return joined
}

func (p *parser) parseArgs(s *Statement, args []lexer.Word) error {
	for _, field := range s.Form.Args {
		count := min(1, len(args))
		if field.Repeated {
			count = len(args)
		}
		for _, w := range args[:count] {
			if err := p.addValues(s, field, w, field.commas); err != nil {
				return err
			}
		}
		if !s.Has(field.Name) && !field.Optional {
			return usageError(s, "%s is missing", strings.ToUpper(field.Name))
		}
		args = args[count:]
	}
	if len(args) > 0 {
		return usageError(s, "unexpected %.60q", args[0].Value)
	}
	return nil
}

func (p *parser) parseOption(s *Statement, w lexer.Word) error {
	field, known := findField(s.Form.Options, strings.ToLower(w.Key))
	switch {
	case !known && s.Form.Settings != nil && strings.Contains(w.Key, "."):
		return addSetting(s, w)
	case !known && len(s.Form.Options) == 0:
		return usageError(s, "unexpected option %.60q", w.Key)
	case !known:
		var names []string
		for _, option := range s.Form.Options {
			names = append(names, option.Name)
		}
		return Unknown("option", w.Key, names)
	case s.Has(field.Name):
		return fmt.Errorf("%s is given twice", field.Name)
	case strings.Trim(w.Value, ",") == "" && !w.Quoted:
		return fmt.Errorf("%s has no value; expected %s", w.Key, field.Usage())
	}
	if _, err := strconv.Atoi(w.Value); err == nil && strings.HasSuffix(w.Key, ".ms") {
		w.Value += "ms"
	}
	if err := p.addValues(s, field, w, field.Repeated); err != nil {
		return fmt.Errorf("%s: %w", w.Key, err)
	}
	return nil
}

func (p *parser) addValues(s *Statement, field Field, w lexer.Word, commas bool) error {
	texts := []string{w.Value}
	if commas {
		texts = elements(w)
	}
	for _, text := range texts {
		value, err := field.Type.Parse(text, p.scope)
		if err != nil {
			return err
		}
		s.values[field.Name] = append(s.values[field.Name], value)
		s.quoted[field.Name] = append(s.quoted[field.Name], w.Quoted)
	}
	if field.Type.Name == targetName && len(s.values[field.Name]) > targetsMax {
		return fmt.Errorf("a list has at most %d targets", targetsMax)
	}
	return nil
}

// elements splits an unquoted word at its commas.
func elements(w lexer.Word) []string {
	if w.Quoted {
		return []string{w.Value}
	}
	return strings.FieldsFunc(w.Value, func(r rune) bool { return r == ',' })
}

func addSetting(s *Statement, w lexer.Word) error {
	if slices.ContainsFunc(s.Settings, func(other Setting) bool { return other.Name == w.Key }) {
		return fmt.Errorf("%s is given twice", w.Key)
	}
	value, err := s.Form.Settings(w.Key, w.Value)
	if err != nil {
		return err
	}
	s.Settings = append(s.Settings, Setting{w.Key, value})
	return nil
}

func usageError(s *Statement, format string, args ...any) error {
	return fmt.Errorf("%s; expected %s", fmt.Sprintf(format, args...), s.Form.Usage())
}
