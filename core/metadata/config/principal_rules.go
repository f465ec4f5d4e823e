package config

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// PrincipalRules map the subject of a certificate to a user name. The first rule whose pattern
// matches the whole subject decides. Source: KIP-371.
//
//	RULE:^CN=(.*?),OU=services$/$1/L, DEFAULT
type PrincipalRules []principalRule

// principalRule is one mapping rule. A nil pattern means DEFAULT.
type principalRule struct {
	pattern *regexp.Regexp
	// whole is pattern anchored at both ends. emptyAtEnd is any one character followed by pattern.
	// Matching it against a subject's last character tests whether pattern matches the empty string at
	// the subject's end; see apply.
	whole, emptyAtEnd *regexp.Regexp
	// template is the replacement in regexp.Expand syntax.
	template string
	// letterCase is "L", "U" or empty.
	letterCase string
}

// ParsePrincipalRules reads the value of ssl.principal.mapping.rules.
func ParsePrincipalRules(text string) (rules PrincipalRules, err error) {
	const field = `((?:\\.|[^\\/])*)`
	syntax := regexp.MustCompile(`^(?:DEFAULT|(RULE):` + field + `/` + field + `/([LU]?))\s*(?:,|$)`)
	for {
		if text = strings.TrimLeft(text, ", \t\r\n"); text == "" {
			return rules, nil
		}
		parts := syntax.FindStringSubmatch(text)
		if parts == nil {
			return nil, fmt.Errorf("rule %d is neither DEFAULT nor RULE:pattern/replacement/ with an "+
				"optional L or U", len(rules)+1)
		}
		rule := principalRule{letterCase: parts[4]}
		if parts[1] != "" {
			if err := rule.compile(parts[2], parts[3]); err != nil {
				return nil, fmt.Errorf("rule %d: %w", len(rules)+1, err)
			}
		}
		rules, text = append(rules, rule), text[len(parts[0]):]
	}
}

func (r *principalRule) compile(pattern, replacement string) (err error) {
	if r.pattern, err = regexp.Compile(pattern); err != nil {
		return err
	}
	if r.whole, err = regexp.Compile(`^(?:` + pattern + `)$`); err != nil {
		return err
	}
	if r.emptyAtEnd, err = regexp.Compile(`^(?s:.)(?:` + pattern + `)$`); err != nil {
		return err
	}
	special := regexp.MustCompile(`\\.|\$(?:[0-9]+|\{\w+\})?`)
	r.template = special.ReplaceAllStringFunc(replacement, func(token string) string {
		switch {
		case token[0] == '\\':
			return strings.ReplaceAll(token[1:], "$", "$$")
		case len(token) > 1 && token[1] != '{':
			return r.numberedGroup(token[1:])
		case r.pattern.SubexpIndex(strings.Trim(token, "${}")) < 0:
			err = errors.New(token + ` in the replacement names no group: use \$ for a dollar sign`)
		}
		return token
	})
	return err
}

// numberedGroup translates the digits after a $ into regexp.Expand syntax. The longest prefix that
// is a valid group number becomes a group reference, and the remaining digits are literal. Without
// such a prefix, the $ is literal too.
func (r *principalRule) numberedGroup(digits string) string {
	group, used := 0, 0
	for ; used < len(digits); used++ {
		next := group*10 + int(digits[used]-'0')
		if next > r.pattern.NumSubexp() {
			break
		}
		group = next
	}
	if used == 0 {
		return "$$" + digits
	}
	return fmt.Sprintf("${%d}%s", group, digits[used:])
}

// Name returns the user name for an RFC 2253 subject. ok is false if no rule matches.
func (rules PrincipalRules) Name(subject string) (name string, ok bool) {
	for _, r := range rules {
		if r.pattern == nil {
			return subject, true
		}
		if r.whole.MatchString(subject) {
			return r.apply(subject), true
		}
	}
	return "", false
}

func (r *principalRule) apply(subject string) string {
	name := r.pattern.ReplaceAllString(subject, r.template)
	// If a match reaches the end of the subject, Java then also replaces an empty match at the end,
	// which Go does not. In Java, RULE:.*/a/ therefore yields "aa". Do the same, because ACLs written
	// for Kafka rely on those names.
	matches := r.pattern.FindAllStringIndex(subject, -1)
	if last := matches[len(matches)-1]; last[0] < last[1] && last[1] == len(subject) &&
		r.emptyAtEnd.MatchString(subject[len(subject)-1:]) {
		name += string(r.pattern.ExpandString(nil, r.template, "", nil))
	}
	switch r.letterCase {
	case "L":
		return strings.ToLower(name)
	case "U":
		return strings.ToUpper(name)
	}
	return name
}
