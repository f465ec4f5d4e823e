package console

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/client/admin/impact"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/base/units"
)

// topicValueBytesMax is the protocol's limit for a string.
const topicValueBytesMax = math.MaxInt16

var topicSettingChoices = map[string][]string{
	"cleanup.policy":         {"delete", "compact", "compact,delete"},
	"compression.type":       {"producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"},
	"message.timestamp.type": {"CreateTime", "LogAppendTime"},
}

type topicSettingsPage struct {
	Settings []configSetting
	Err      error
	Internal bool
}

func showTopicSettings(r *topicRequest) error {
	all, err := describeSettings(r.Context(), r.broker, kmsg.ConfigResourceTypeTopic, r.name)
	return r.render("settings.html", "Settings",
		topicSettingsPage{web.Search(r.Request, all, configSetting.SearchText), err, r.topic.IsInternal})
}

// setting returns the setting that the URL names.
func (r *topicRequest) setting(ctx context.Context) (configSetting, error) {
	all, err := describeSettings(ctx, r.broker, kmsg.ConfigResourceTypeTopic, r.name)
	if err != nil {
		return configSetting{}, err
	}
	for _, s := range all {
		if s.Name == r.Name("name") {
			return s, nil
		}
	}
	return configSetting{}, web.NotFound("Topics have no setting %.80q.", r.Name("name"))
}

type topicSettingPage struct {
	configSetting
	Input, Unit string
	Choices     []string
}

func topicSettingForm(r *topicRequest) error {
	if err := checkWritable(r.Request); err != nil {
		return err
	}
	s, err := r.setting(r.Context())
	if err != nil {
		return err
	}
	return renderTopicSetting(r, s, s.Value)
}

func renderTopicSetting(r *topicRequest, s configSetting, input string) error {
	page := topicSettingPage{configSetting: s, Input: input, Choices: topicSettingChoices[s.Name]}
	page.Unit, _ = units.ConfigUnit(s.Name)
	if s.Type == kmsg.ConfigTypeBoolean {
		page.Choices = []string{"false", "true"}
	}
	if page.Choices != nil && !slices.Contains(page.Choices, input) {
		page.Choices = append([]string{input}, page.Choices...)
	}
	return r.render("setting.html", s.Name, page)
}

// changeTopicSetting sets an override, or removes it if the form has the field reset.
func changeTopicSetting(r *topicRequest) error {
	old, err := r.setting(r.Context())
	if err != nil {
		return err
	}
	input, reset := r.Field("value"), r.PostForm.Has("reset")
	if len(input) > topicValueBytesMax || !reset && !r.PostForm.Has("value") {
		return web.Invalid("Enter a value of at most %d bytes.", topicValueBytesMax)
	}
	change, target := kadm.AlterConfig{Op: kadm.DeleteConfig, Name: old.Name}, "its default"
	if !reset {
		change.Op = kadm.SetConfig
		if change.Value, r.rejected = plainValue(old.Name, input); r.rejected != nil {
			return renderTopicSetting(r, old, input)
		}
		target = describeValue(configSetting{Name: old.Name, Value: *change.Value})
	}
	r.Audit().Setting(old.Name, &old.Value, cmp.Or(change.Value, new("(default)")))
	update := admin.ConfigUpdate{Kind: kmsg.ConfigResourceTypeTopic, Names: []string{r.name},
		Changes: []kadm.AlterConfig{change}, ValidateOnly: true}
	if r.rejected = update.Apply(r.Context(), r.broker, "change "+old.Name); r.rejected != nil {
		return renderTopicSetting(r, old, input)
	}
	var effects []string
	effects, r.rejected = web.Review(impact.OfConfigs(r.Context(), r.Client(), update, time.Now()))
	if r.rejected != nil {
		return renderTopicSetting(r, old, input)
	} else if len(effects) > 0 {
		err := r.confirm(web.Confirmation{Title: fmt.Sprintf("Change %s of %s?", old.Name, r.name),
			Text: "This change can lose records.", Items: effects,
			Button: "Change setting", Cancel: r.path("settings"), Type: r.name})
		if err != nil {
			return err
		}
	}
	update.ValidateOnly = false
	if err := update.Apply(r.Context(), r.broker, "change "+old.Name); err != nil {
		return err
	}
	r.Await(func(ctx context.Context) bool {
		now, err := r.setting(ctx)
		return err != nil || now != old ||
			now.Override() != reset && (reset || now.Value == *change.Value)
	})
	return r.Done(r.path("settings"), "Set %s to %s.", old.Name, target)
}

func describeValue(s configSetting) string {
	if readable := s.Readable(); readable != "" {
		return s.Value + " (" + readable + ")"
	} else if s.Value == "" {
		return "an empty value"
	}
	return s.Value
}
