package transform

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/temporal"
	"odradek/core/pattern"
)

var regexRouterSettings = []connect.Setting{
	{Name: "regex", Required: true, Doc: "Matches the whole names of the topics to rename."},
	{Name: "replacement", Required: true, Doc: "The new name, with $1 or ${name} for a group."},
}

func newRegexRouter(c connect.Config) (Func, error) {
	rename, err := newRenamer(c, "regex", "replacement")
	return func(r *connect.Record, _ int64) (bool, error) {
		r.Topic, _ = rename(r.Topic)
		return true, nil
	}, err
}

// renamer replaces a name that a regular expression matches whole, and returns others unchanged.
type renamer func(name string) (_ string, matched bool)

func newRenamer(c connect.Config, regexSetting, replacementSetting string) (renamer, error) {
	whole, reason := pattern.Compile(c.String(regexSetting))
	if reason != "" {
		return nil, invalid(regexSetting, "not an RE2 regular expression: "+reason)
	}
	regex := regexp.MustCompile(c.String(regexSetting))
	template, err := ReplacementTemplate(c.String(replacementSetting), regex)
	if err != nil {
		return nil, invalid(replacementSetting,
			"refers to a group that "+regexSetting+" lacks, or ends with a backslash")
	}
	replace := cached(func(name string) (*string, error) {
		if !whole.Matches(name) {
			return nil, nil
		}
		// As in Java, replace the regex's first match, which may be only a prefix of the name.
		match := regex.FindStringSubmatchIndex(name)
		return new(string(regex.ExpandString(nil, template, name, match)) + name[match[1]:]), nil
	})
	return func(name string) (string, bool) {
		if replaced, _ := replace(name); replaced != nil {
			return *replaced, true
		}
		return name, false
	}, nil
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
	format, err := temporal.CompilePattern(c.String("timestamp.format"))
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

var extractTopicSettings = []connect.Setting{
	{Name: "field", Doc: "The field or header that has the topic. By default, the whole value."},
	{Name: "field.format", Default: "PLAIN", Values: []string{"PLAIN"}, Doc: "The syntax of field."},
	{Name: "skip.missing.or.null", Type: connect.Boolean, Default: "false",
		Doc: "Keep the topic if the field is missing or null, instead of failing."},
}

func newExtractTopic(c connect.Config) (valueFunc, noteRule, error) {
	field, skip := c.String("field"), c.Bool("skip.missing.or.null")
	return func(v data.Value, r *connect.Record, _ int64) (data.Value, error) {
		topic := v
		if field != "" {
			topic, _ = v.Field(field)
		}
		return v, setTopic(r, convert.Header(topic), skip)
	}, nil, nil
}

func newTopicFromHeader(c connect.Config) (Func, error) {
	name, skip := c.String("field"), c.Bool("skip.missing.or.null")
	if name == "" {
		return nil, invalid("field", "must name a header")
	}
	return func(r *connect.Record, _ int64) (bool, error) {
		topic, _ := lastHeader(r, name)
		return true, setTopic(r, topic, skip)
	}, nil
}

func setTopic(r *connect.Record, topic []byte, optional bool) error {
	if len(topic) > 0 {
		r.Topic = string(topic)
	} else if !optional {
		return errors.New("the new topic is missing or empty; set skip.missing.or.null=true")
	}
	return nil
}
