package console

import (
	"cmp"
	"context"
	"html"
	"regexp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/base/units"
)

// The settings of a topic or broker are prepared for display here. The value of a sensitive setting
// is never returned.

// configSetting is one config of a resource.
type configSetting struct {
	Name, Value string
	// Documentation is plain text, and empty before Kafka 2.6.
	Documentation       string
	Source              kmsg.ConfigSource
	Type                kmsg.ConfigType
	ReadOnly, Sensitive bool
}

// describeSettings returns the settings of a resource, ordered from overrides to defaults and then
// by name.
func describeSettings(ctx context.Context, broker kmsg.Requestor, kind kmsg.ConfigResourceType,
	name string) (all []configSetting, err error) {
	const op = "describe the settings"
	q := kmsg.NewPtrDescribeConfigsRequest()
	q.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kind, ResourceName: name}}
	q.IncludeDocumentation = true
	response, err := q.RequestWith(ctx, broker)
	if err != nil || len(response.Resources) != 1 {
		return nil, web.Wrap(op, cmp.Or(err, admin.ErrMissingResult))
	}
	resource := response.Resources[0]
	for _, c := range resource.Configs {
		s := configSetting{Name: c.Name, Source: c.Source, Type: c.ConfigType, ReadOnly: c.ReadOnly,
			Sensitive: c.IsSensitive, Documentation: plainText(*cmp.Or(c.Documentation, new("")))}
		if c.Value != nil && !c.IsSensitive {
			s.Value = *c.Value
		}
		all = append(all, s)
	}
	slices.SortFunc(all, func(a, b configSetting) int {
		return cmp.Or(cmp.Compare(a.Source, b.Source), cmp.Compare(a.Name, b.Name))
	})
	return all, admin.ResponseError(op, resource.ErrorCode, resource.ErrorMessage)
}

// Apache Kafka's documentation contains HTML, but also placeholders such as <host>.
var (
	inlineTags = regexp.MustCompile(`</?(a|b|i|em|strong|code)( [^>]*)?>`)
	blockTags  = regexp.MustCompile(`</?(p|br|ul|ol|li|pre) ?/?>`)
)

func plainText(text string) string {
	return html.UnescapeString(blockTags.ReplaceAllString(inlineTags.ReplaceAllString(text, ""), " "))
}

// Default reports whether the value is the built-in default.
func (s configSetting) Default() bool { return s.Source == kmsg.ConfigSourceDefaultConfig }

// Override reports whether the value is set on a topic.
func (s configSetting) Override() bool { return s.Source == kmsg.ConfigSourceDynamicTopicConfig }

// Origin names the source of the value.
func (s configSetting) Origin() string {
	switch s.Source {
	case kmsg.ConfigSourceDynamicTopicConfig:
		return "Topic override"
	case kmsg.ConfigSourceDynamicBrokerConfig:
		return "Broker override"
	case kmsg.ConfigSourceDynamicDefaultBrokerConfig:
		return "Cluster default"
	case kmsg.ConfigSourceStaticBrokerConfig:
		return "Startup config"
	case kmsg.ConfigSourceDefaultConfig:
		return "Default"
	}
	return "Unknown"
}

// Readable returns a size or duration in larger units, or "" if the value needs no conversion.
func (s configSetting) Readable() string { return units.ReadableConfig(s.Name, s.Value) }

// SearchText returns the text that a search matches.
func (s configSetting) SearchText() string { return s.Name + " " + s.Value + " " + s.Origin() }

// plainValue converts a value such as "7 d", "4MiB" or "2,000" to the number that brokers expect.
func plainValue(name, value string) (*string, error) {
	plain, err := units.ConfigValue(name, units.Ungroup(value))
	if err != nil {
		return nil, web.Invalid("Invalid value for %v.", err)
	}
	return &plain, nil
}
