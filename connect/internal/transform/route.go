package transform

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"odradek/connect"
	"odradek/connect/internal/datepattern"
	"odradek/core/pattern"
)

var regexRouterSettings = []connect.Setting{
	{Name: "regex", Required: true, Doc: "Matches the whole names of the topics to rename."},
	{Name: "replacement", Required: true, Doc: "The new name, with $1 or ${name} for a group."},
}

func newRegexRouter(c connect.Config) (Func, error) {
	whole, reason := pattern.Compile(c.String("regex"))
	if reason != "" {
		return nil, invalid("regex", "not an RE2 regular expression: "+reason)
	}
	regex := regexp.MustCompile(c.String("regex"))
	template, err := ReplacementTemplate(c.String("replacement"), regex)
	route := cached(func(topic string) (string, error) {
		if !whole.Matches(topic) {
			return topic, nil
		}
		// As in Java, replace the regex's first match, which may be only a prefix of the topic.
		match := regex.FindStringSubmatchIndex(topic)
		return string(regex.ExpandString(nil, template, topic, match)) + topic[match[1]:], nil
	})
	return func(r *connect.Record, _ int64) (_ bool, err error) {
		r.Topic, err = route(r.Topic)
		return true, err
	}, err
}

var replacementToken = regexp.MustCompile(`\\.?|\$(\d+|\{\w+\})?`)

// ReplacementTemplate translates Java's replacement syntax into a template for Regexp.Expand. They
// differ: Java reads $1_a as group 1 followed by "_a", and Go as a group named "1_a".
func ReplacementTemplate(text string, regex *regexp.Regexp) (template string, err error) {
	template = replacementToken.ReplaceAllStringFunc(text, func(token string) string {
		rest := token[1:]
		if token[0] == '\\' && rest != "" {
			return strings.ReplaceAll(rest, "$", "$$")
		}
		if strings.HasPrefix(rest, "{") && regex.SubexpIndex(strings.Trim(rest, "{}")) >= 0 {
			return token
		}
		const maxGroupDigits = 4
		for end := min(len(rest), maxGroupDigits); end > 0; end-- {
			if group, err := strconv.Atoi(rest[:end]); err == nil && group <= regex.NumSubexp() {
				return fmt.Sprintf("${%d}%s", group, rest[end:])
			}
		}
		err = invalid("replacement", "refers to a group that regex lacks, or ends with a backslash")
		return ""
	})
	return template, err
}

var timestampRouterSettings = []connect.Setting{
	{Name: "topic.format", Default: "${topic}-${timestamp}", Doc: "The new name of the topic."},
	{Name: "timestamp.format", Default: "yyyyMMdd", Doc: "The date pattern of ${timestamp}, in UTC."},
}

func newTimestampRouter(c connect.Config) (Func, error) {
	format, err := datepattern.Compile(c.String("timestamp.format"))
	if err != nil {
		return nil, invalid("timestamp.format", err.Error())
	}
	template := c.String("topic.format")
	return func(r *connect.Record, _ int64) (bool, error) {
		if r.Time.IsZero() {
			return false, errors.New("the record has no timestamp")
		}
		dated := strings.ReplaceAll(template, "${timestamp}", format.Format(r.Time.UTC()))
		r.Topic = strings.ReplaceAll(dated, "${topic}", r.Topic)
		return true, nil
	}, nil
}
