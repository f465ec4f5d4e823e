package console

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/client/admin"
	"odradek/client/admin/impact"
	"odradek/client/admin/queue"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/base/units"
)

// queueValueBytesMax bounds the value of a setting. The longest valid value is a topic name.
const queueValueBytesMax = 249

// queueSetting is a group config in the form.
type queueSetting struct {
	Key, Label string
	// Value is the text in the input field; empty selects the default. Was is the text that the field
	// had when the form was first shown. A setting is saved only if the two differ, which preserves
	// concurrent changes to other settings.
	Value, Was string
	// Current describes the value in effect.
	Current  string
	Explicit bool
}

// mainSettings come first in the form.
var mainSettings = []queueSetting{
	{Key: queue.MaxDeliveries, Label: "Maximum deliveries"},
	{Key: queue.LockDuration, Label: "Lock duration"},
	{Key: queue.Backoff, Label: "First retry delay"},
	{Key: queue.BackoffMax, Label: "Longest retry delay"},
	{Key: queue.DeadLetterTopic, Label: "Dead-letter topic"},
}

type queueSettingsPage struct {
	groupSubject
	Settings []queueSetting
}

func showQueueSettings(r *web.Request, s groupSubject) error {
	return renderQueueSettings(r, s, nil)
}

func renderQueueSettings(r *web.Request, s groupSubject, failure error) error {
	configs, err := queues(r).Settings(r.Context(), s.Group.Name)
	if err != nil {
		return cmp.Or(failure, err)
	}
	settings := settingsOf(configs)
	for i, one := range settings {
		if r.PostForm.Has(one.Key) {
			settings[i].Value, settings[i].Was = r.Field(one.Key), r.Field("was."+one.Key)
		}
	}
	return renderGroupPage(r, web.Page{Template: "settings.html", Title: s.Group.Name + " settings",
		Data: queueSettingsPage{s, settings}, Err: failure})
}

func isQueueSetting(key string) bool {
	return strings.HasPrefix(key, "share.") || strings.HasPrefix(key, "errors.deadletterqueue.")
}

// settingsOf returns the fields for the configs that apply to queues.
func settingsOf(configs map[string]queue.Config) (settings []queueSetting) {
	all := slices.Clone(mainSettings)
	for _, key := range slices.Sorted(maps.Keys(configs)) {
		listed := slices.ContainsFunc(all, func(s queueSetting) bool { return s.Key == key })
		if isQueueSetting(key) && !listed {
			all = append(all, queueSetting{Key: key})
		}
	}
	for _, s := range all {
		config, supported := configs[s.Key]
		if s.Current, s.Explicit = cmp.Or(config.Value, "none"), config.Explicit; s.Explicit {
			s.Value, s.Was = config.Value, config.Value
		}
		_, unit := units.ConfigUnit(s.Key)
		if n, err := strconv.ParseUint(config.Value, 10, 31); err == nil && unit > 0 {
			s.Current = units.Duration(time.Duration(n) * unit)
		}
		if supported {
			settings = append(settings, s)
		}
	}
	return settings
}

func saveQueueSettings(r *web.Request, s groupSubject) error {
	edits, err := editedSettings(r)
	if err != nil {
		return renderQueueSettings(r, s, err)
	}
	path := s.Path() + "/settings"
	if len(edits) == 0 {
		r.Audit().Unchanged = true
		return r.Done(path, "No setting was changed.")
	}
	client := queues(r)
	old, _ := client.Settings(r.Context(), s.Group.Name) // Plan reports the error
	for _, key := range slices.Sorted(maps.Keys(edits)) {
		before := "(unknown)"
		if config, known := old[key]; known {
			before = cmp.Or(config.Value, web.NoAudit)
		}
		r.Audit().Change(key, before, *cmp.Or(edits[key], new("(default)")))
	}
	spec := queue.Spec{Name: s.Group.Name, MustExist: true, Partitions: -1, Replicas: -1,
		Configs: edits}
	var effects []string
	changes, err := client.Plan(r.Context(), spec)
	if err == nil {
		effects, err = web.Review(impact.OfQueueSpec(r.Context(), r.Client(), spec))
	}
	if len(effects) > 0 {
		if err := r.Confirm(web.Confirmation{Title: "Change the settings of " + s.String() + "?",
			Text: "Failed jobs can be discarded or left behind.", Items: effects,
			Button: "Save settings", Cancel: path}); err != nil {
			return err
		}
	}
	for i := 0; i < len(changes) && err == nil; i++ {
		err = admin.PartialIf(i > 0, changes[i].Apply(r.Context()))
	}
	if err != nil {
		failure := web.Explain(err)
		failure.Message += client.LimitValue(r.Context(), failure.Message)
		return renderQueueSettings(r, s, failure)
	}
	r.Await(func(ctx context.Context) bool {
		configs, err := client.Settings(ctx, s.Group.Name)
		for key, value := range edits {
			if c := configs[key]; c.Explicit != (value != nil) || value != nil && c.Value != *value {
				return false
			}
		}
		return err == nil
	})
	return r.Done(path, "Saved %s.", units.Plural(int64(len(edits)), "setting"))
}

// editedSettings returns the configs whose fields were edited. A nil value restores the default.
func editedSettings(r *web.Request) (map[string]*string, error) {
	edits := map[string]*string{}
	for key := range r.PostForm {
		value := r.Field(key)
		switch {
		case !isQueueSetting(key) || value == r.Field("was."+key):
		case len(value) > queueValueBytesMax:
			return nil, web.Invalid("The value of %.100s is longer than %d bytes.", key, queueValueBytesMax)
		case value == "":
			edits[key] = nil
		default:
			var err error
			if edits[key], err = plainValue(key, value); err != nil {
				return nil, err
			}
		}
	}
	return edits, nil
}
