package console

import (
	"cmp"
	"context"
	"maps"
	"net/url"
	"slices"
	"strings"

	"odradek/cmd/odradek/internal/console/web"
	"odradek/schema"
	"odradek/schema/client"
)

const (
	levelNone = "NONE"
	// inherit is the choice that removes the value of a subject or context.
	inherit = "inherit"
)

// schemaSettingWarnings has the values that need a confirmation.
var schemaSettingWarnings = map[string]string{
	levelNone: "New versions will not be checked, so they can break producers and consumers.",
	client.ModeReadOnly: "Schemas can no longer be registered or deleted. A producer that needs " +
		"to register one fails.",
	client.ModeImport: "Only schemas with an explicit ID can be registered, and they are not " +
		"checked. A producer that needs to register one fails.",
}

// schemaSetting is the compatibility level or the mode of a scope.
type schemaSetting struct {
	Name, Label, Help string
	Choices           []string
	Value             string
	Own               bool
	Err               error

	read  func(ctx context.Context, scope string) (value string, own bool, err error)
	set   func(ctx context.Context, scope, value string) error
	unset func(ctx context.Context, scope string) error
}

// schemaSettingsPage is the data of settings.html.
type schemaSettingsPage struct {
	// Scope is a subject, a context such as ":.staging:", or "" for the whole registry.
	Scope    string
	Settings []*schemaSetting
	History  versionHistory
}

func (r *schemaRequest) settings() []*schemaSetting {
	c := r.registry
	return []*schemaSetting{{Name: "level", Label: "Compatibility level", Choices: client.Levels,
		Help: "BACKWARD: a new schema reads the latest version's data. FORWARD: the reverse. FULL: " +
			"both. The TRANSITIVE levels check all versions.",
		read: c.Level, set: c.SetLevel, unset: c.DeleteSettings,
	}, {Name: "mode", Label: "Mode", Choices: client.Modes,
		Help: "READONLY rejects new versions and deletions. IMPORT accepts schemas with their IDs, " +
			"and requires that there are none yet.",
		read: c.Mode, unset: c.DeleteMode,
		set: func(ctx context.Context, scope, mode string) error {
			return c.SetMode(ctx, scope, mode, false)
		}}}
}

// scope returns the scope of the request, and its name for messages.
func (r *schemaRequest) scope() (scope, name string, err error) {
	switch context := r.Field("context"); {
	case r.subject != "":
		return r.subject, "subject " + r.subject, nil
	case context == "" || context == schema.DefaultContext:
		return "", "the registry", nil
	case !strings.HasPrefix(context, ".") || strings.Contains(context, ":"):
		return "", "", web.Invalid("Invalid context %.40q: expected a name such as .staging.", context)
	default:
		return schema.JoinSubject(context, ""), "context " + context, nil
	}
}

func showSchemaSettings(r *schemaRequest) error {
	scope, name, err := r.scope()
	if err != nil {
		return err
	}
	page := schemaSettingsPage{Scope: scope, Settings: r.settings()}
	if r.subject != "" {
		if page.History, err = r.history(r.subject); err != nil {
			return err
		}
	}
	for _, s := range page.Settings {
		s.Value, s.Own, err = s.read(r.Context(), scope)
		if s.Err = web.WrapRegistry("read the "+s.Name, err); !slices.Contains(s.Choices, s.Value) {
			s.Choices = append(slices.Clone(s.Choices), s.Value) // of another registry
		}
	}
	return r.render("settings.html", cmp.Or(r.subject, "Settings of "+name), page, nil)
}

// changeSchemaSetting applies the field "level" or "mode".
func changeSchemaSetting(r *schemaRequest) error {
	scope, name, err := r.scope()
	if err != nil {
		return err
	}
	given := slices.DeleteFunc(r.settings(), func(s *schemaSetting) bool {
		return !r.Form.Has(s.Name)
	})
	if len(given) != 1 {
		return web.Invalid("Submit either a level or a mode.")
	}
	s := given[0]
	value, back := r.Field(s.Name), r.URL.EscapedPath()
	if r.subject == "" && scope != "" {
		back += "?context=" + url.QueryEscape(r.Field("context"))
	}
	if !slices.Contains(s.Choices, value) && (value != inherit || scope == "") {
		return web.Invalid("Invalid %s %.40q: expected one of %s.",
			s.Name, value, strings.Join(s.Choices, ", "))
	}
	if s.Value, s.Own, err = s.read(r.Context(), scope); err != nil {
		return web.WrapRegistry("read the "+s.Name, err)
	}
	before := s.Value
	if !s.Own && scope != "" {
		before = inherit
	}
	if r.Audit().Change(s.Name, before, value); before == value {
		r.Audit().Unchanged = true
		return r.Done(back, "The %s is unchanged.", s.Name)
	}
	if value == inherit {
		return r.unset(s, scope, name, back)
	}
	if text := schemaSettingWarnings[value]; text != "" {
		if err := r.Confirm(web.Confirmation{Title: "Set the " + s.Name + " of " + name + " to " +
			value + "?", Text: text, Button: "Set " + s.Name, Cancel: back}); err != nil {
			return err
		}
	}
	if err := s.set(r.Context(), scope, value); err != nil {
		return web.WrapRegistry("set the "+s.Name, err)
	}
	return r.Done(back, "Set the %s of %s to %s.", s.Name, name, value)
}

// unset makes a scope inherit a setting. The API can remove a level only with the whole config.
func (r *schemaRequest) unset(s *schemaSetting, scope, name, back string) error {
	if s.Name == "level" {
		others, err := r.registry.Settings(r.Context(), scope)
		if err != nil {
			return web.WrapRegistry("read the settings", err)
		}
		if delete(others, client.LevelKey); len(others) > 0 {
			keys := slices.Sorted(maps.Keys(others))
			r.Audit().Note("removes %s", strings.Join(keys, ", "))
			if err := r.Confirm(web.Confirmation{Title: "Remove all settings of " + name + "?",
				Text:  "The registry can remove the level only together with these settings:",
				Items: keys, Button: "Remove settings", Cancel: back}); err != nil {
				return err
			}
		}
	}
	if err := s.unset(r.Context(), scope); err != nil {
		return web.WrapRegistry("remove the "+s.Name, err)
	}
	return r.Done(back, "The %s of %s is now inherited.", s.Name, name)
}
