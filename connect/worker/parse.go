package worker

import (
	"errors"
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"odradek/client/connectapi"
	"odradek/connect"
	"odradek/connect/internal/control"
	"odradek/connect/internal/herder"
	"odradek/connect/internal/javaconfig"
	"odradek/connect/internal/pipeline"
)

const (
	nameBytesMax = 200
	nameRule     = "must be 1 to 200 bytes of UTF-8, without control characters, " +
		"surrounding spaces or ${"
)

func validName(name string) bool {
	return name != "" && len(name) <= nameBytesMax && name == strings.TrimSpace(name) &&
		utf8.ValidString(name) && !strings.ContainsFunc(name, unicode.IsControl) &&
		!strings.Contains(name, "${")
}

// parsed is a resolved and validated config.
type parsed struct {
	*pipeline.Spec
	scrubber *connectapi.Scrubber
}

// parse resolves and validates settings. It fails with a *control.Error that contains no secrets.
func (w *Worker) parse(settings map[string]string) (p parsed, err error) {
	plugin, err := pipeline.Find(w.config.Plugins, settings["connector.class"])
	if err != nil {
		return p, invalidConfig(problems(err, &connectapi.Scrubber{}))
	}
	var resolved map[string]string
	resolved, p.scrubber, err = w.resolver.resolve(settings,
		func(name string) bool { return pipeline.Secret(plugin, name) })
	if err == nil {
		err = recovered(func() (err error) {
			p.Spec, err = pipeline.Parse(plugin, resolved, w.config.properties.Defaults)
			return err
		})
	}
	if all := w.applyProperties(settings, problems(err, p.scrubber)); len(all) > 0 {
		return p, invalidConfig(all)
	}
	if !validName(settings["name"]) {
		return p, invalidConfig([]control.Problem{{Setting: "name", Message: nameRule}})
	}
	return p, nil
}

// applyProperties marks the problems of inherited settings, and adds the forbidden overrides.
func (w *Worker) applyProperties(
	settings map[string]string, all []control.Problem,
) []control.Problem {
	for i, p := range all {
		_, hasDefault := w.config.properties.Defaults[p.Setting]
		if _, given := settings[p.Setting]; hasDefault && !given {
			all[i].Message += " (the value is from the worker's properties)"
		}
	}
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		if w.config.properties.ForbidOverrides && javaconfig.IsOverride(name) {
			all = append(all, control.Problem{Setting: name,
				Message: "requires connector.client.config.override.policy=All on the worker"})
		}
	}
	return all
}

func (p parsed) spec(stored map[string]string) herder.Spec {
	return herder.Spec{Source: p.Plugin.OpenSource != nil, Tasks: p.Tasks, Config: stored}
}

// call runs a plugin's code, and returns its error or panic without secrets. The error keeps only
// its kind, since its causes may contain secrets.
func (p parsed) call(f func() error) error {
	err := recovered(f)
	if err == nil {
		return nil
	}
	scrubbed := errors.New(p.scrubber.Text(err.Error()))
	if errors.As(err, new(*connect.HaltError)) {
		return connect.Halt(scrubbed)
	} else if delayed, ok := errors.AsType[*connect.DelayError](err); ok {
		return &connect.DelayError{Delay: delayed.Delay, Err: scrubbed}
	}
	return scrubbed
}

// recovered calls f and turns a panic into an error, so that one connector's bug does not crash
// every worker that receives its config.
func recovered(f func() error) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("panic: %v\n%s", cause, debug.Stack())
		}
	}()
	return f()
}

func problems(err error, scrubber *connectapi.Scrubber) (all []control.Problem) {
	for _, e := range pipeline.Problems(err) {
		all = append(all, control.Problem{
			Setting: connectapi.MaskName(e.Name), Message: scrubber.Text(e.Message)})
	}
	return all
}

func invalidConfig(problems []control.Problem) error {
	lines := []string{"invalid connector config:"}
	for _, p := range problems {
		lines = append(lines, strings.TrimPrefix(p.Setting+": "+p.Message, ": "))
	}
	return &control.Error{
		Class: control.ErrInvalid, Message: strings.Join(lines, "\n  "), Problems: problems}
}
