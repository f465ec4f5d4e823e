package config

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// ShortNameRules map a Kerberos principal to a user name. Source: Kafka, KerberosShortNamer.
//
//	RULE:[2:$1@$0](.*@EXAMPLE.COM)s/@.*//L, DEFAULT
//
// A rule applies to principals with the given number of components. It formats them ($0 is the
// realm), requires the pattern to match the whole result, substitutes, and changes the case.
type ShortNameRules []shortNameRule

// shortNameRule is one rule. The zero value is DEFAULT.
type shortNameRule struct {
	explicit   bool
	components int
	// format is split at its dollar signs.
	format []string
	// match and from are nil if the rule omits them. emptyAfter is any one character followed by from.
	match, from, emptyAfter *regexp.Regexp
	// to is the replacement in regexp.Expand syntax. As in Kafka, an invalid one is an error only for
	// the principals that reach it.
	to      string
	toError error
	global  bool
	// letterCase is "L", "U" or empty.
	letterCase string
}

// ParseShortNameRules reads the value of sasl.kerberos.principal.to.local.rules. As in Kafka, every
// comma ends a rule.
func ParseShortNameRules(text string) (rules ShortNameRules, err error) {
	syntax := regexp.MustCompile(
		`^RULE:\[(\d+):([^\]]*)](\(([^)]*)\))?(s/([^/]*)/([^/]*)/(g)?)?/?([LU]?)$`)
	for i, item := range splitList(text) {
		var rule shortNameRule
		if parts := syntax.FindStringSubmatch(item); parts != nil {
			err = rule.compile(parts)
		} else if item != "DEFAULT" {
			err = errors.New("expected DEFAULT or RULE:[COMPONENTS:FORMAT](PATTERN)s/FROM/TO/")
		}
		if err != nil {
			return nil, fmt.Errorf("rule %d: %w", i+1, err)
		}
		rules = append(rules, rule)
	}
	if len(rules) == 0 {
		return nil, errors.New("there is no rule, so every principal would be rejected")
	}
	return rules, nil
}

// compile sets a rule from the groups of the syntax in ParseShortNameRules.
func (r *shortNameRule) compile(parts []string) (err error) {
	r.explicit, r.format = true, strings.Split(parts[2], "$")
	r.global, r.letterCase = parts[8] != "", parts[9]
	if r.components, err = strconv.Atoi(parts[1]); err != nil {
		return err
	}
	if parts[3] != "" {
		if r.match, err = regexp.Compile(`^(?:` + parts[4] + `)$`); err != nil {
			return err
		}
	}
	if parts[5] == "" {
		return nil
	}
	if r.from, err = regexp.Compile(parts[6]); err != nil {
		return err
	}
	var java principalRule
	r.toError = java.compile(parts[6], parts[7])
	r.to = java.template
	for _, token := range regexp.MustCompile(`\\.?|\$\d`).FindAllString(parts[7], -1) {
		if token == `\` || token[0] == '$' && int(token[1]-'0') > r.from.NumSubexp() {
			r.toError = errors.New(token + " in the replacement is invalid")
		}
	}
	r.emptyAfter, err = regexp.Compile(`^(?s:.)(?:` + parts[6] + `)`)
	return err
}

// Name returns the user name for the principal with the given components and realm.
func (rules ShortNameRules) Name(components []string, realm, defaultRealm string) (string, error) {
	parts := slices.Concat([]string{realm}, components)
	if len(components) < 1 || len(components) > 2 ||
		strings.ContainsFunc(strings.Join(parts, ""), func(c rune) bool {
			return c == '/' || c == '@' || c == utf8.RuneError || unicode.IsControl(c)
		}) {
		return "", errors.New("it is neither NAME@REALM nor NAME/HOST@REALM")
	}
	for i, r := range rules {
		name, matched, err := r.apply(parts, defaultRealm)
		switch {
		case err != nil:
			return "", fmt.Errorf("rule %d of %s: %w", i+1, KerberosRules, err)
		case !matched:
		case name == "" || strings.ContainsAny(name, "/@"):
			return "", fmt.Errorf("rule %d of %s yields %.200q, which is empty or contains / or @", i+1,
				KerberosRules, name)
		case r.letterCase == "L":
			return strings.ToLower(name), nil
		case r.letterCase == "U":
			return strings.ToUpper(name), nil
		default:
			return name, nil
		}
	}
	return "", fmt.Errorf("no rule of %s matches it; the default realm is %s", KerberosRules,
		defaultRealm)
}

// apply applies a rule to a principal's realm and components.
func (r *shortNameRule) apply(parts []string, defaultRealm string) (string, bool, error) {
	if !r.explicit || r.components != len(parts)-1 {
		return parts[1], !r.explicit && parts[0] == defaultRealm, nil
	}
	name := r.format[0]
	for _, piece := range r.format[1:] {
		literal := strings.TrimLeft(piece, "0123456789")
		digits := strings.TrimSuffix(piece, literal)
		index, err := strconv.Atoi(digits)
		if err != nil || index >= len(parts) {
			return "", false, fmt.Errorf("$%s in the format names no component", digits)
		}
		name += parts[index] + literal
	}
	if r.match != nil && !r.match.MatchString(name) {
		return "", false, nil
	}
	if r.from == nil || !r.from.MatchString(name) {
		return name, true, nil
	}
	return r.substitute(name), true, r.toError
}

// substitute replaces the first match of from, or all matches. Unlike Go, Java also replaces an
// empty match that directly follows another match, and ACLs written for Kafka rely on the result.
func (r *shortNameRule) substitute(name string) string {
	var out []byte
	matches, end := r.from.FindAllStringSubmatchIndex(name, -1), 0
	for i, match := range matches {
		out = r.from.ExpandString(append(out, name[end:match[0]]...), r.to, name, match)
		if end = match[1]; !r.global {
			break
		}
		_, size := utf8.DecodeLastRuneInString(name[:end])
		adjacent := i+1 < len(matches) && matches[i+1][0] == end
		if match[0] < end && !adjacent && r.emptyAfter.MatchString(name[end-size:]) {
			out = r.from.ExpandString(out, r.to, "", nil)
		}
	}
	return string(out) + name[end:]
}
