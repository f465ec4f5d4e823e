package worker

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"strings"

	"odradek/client/connectapi"
	"odradek/connect"
	"odradek/connect/internal/control"
	"odradek/connect/internal/pipeline"
)

// settingGroup is the group of all effective settings. Web consoles build their forms by group.
const settingGroup = "Common"

func (a *restServer) listPlugins(r *http.Request) (response, error) {
	plugins := []connectapi.Plugin{}
	for _, p := range a.Plugins {
		plugins = append(plugins, connectapi.Plugin{
			Class: p.Name, Type: connectorType(p.OpenSource != nil), Version: kafkaVersion})
	}
	if r.URL.Query().Has("connectorsOnly") && !isTrue(r, "connectorsOnly") {
		for _, b := range pipeline.Builtins() {
			plugins = append(plugins, connectapi.Plugin{Class: b.Class, Type: b.Kind, Version: kafkaVersion})
		}
	}
	return okResponse(plugins), nil
}

func (a *restServer) getSettings(r *http.Request) (response, error) {
	class := r.PathValue("class")
	if plugin, err := pipeline.Find(a.Plugins, class); err == nil {
		return okResponse(settingDefinitions(pipeline.Implemented(pipeline.Settings(plugin, nil)))), nil
	}
	for _, b := range pipeline.Builtins() {
		if b.Class == class || strings.HasSuffix(b.Class, "."+class) {
			return okResponse(settingDefinitions(pipeline.Implemented(b.Settings))), nil
		}
	}
	return response{}, connectapi.Errorf(http.StatusNotFound, "Unknown plugin %s.", class)
}

func settingDefinitions(settings []connect.Setting) []connectapi.Setting {
	all := make([]connectapi.Setting, len(settings))
	for i, s := range settings {
		s.Doc = connectapi.AppendList(s.Doc, "Aliases", s.Aliases)
		all[i] = connectapi.Setting{Name: s.Name, Type: s.Type.String(), Required: s.Required,
			Importance: "MEDIUM", Documentation: s.Doc, Group: new(settingGroup), Order: i + 1,
			Width: "NONE", DisplayName: s.Name, Dependents: []string{}}
		if s.Ignored {
			all[i].Group = new(connectapi.IgnoredGroup)
		}
		if s.Required {
			all[i].Importance = "HIGH"
		}
		if s.Default != "" && s.Type != connect.Password {
			all[i].Default = &s.Default
		}
	}
	return all
}

func (a *restServer) validate(r *http.Request) (response, error) {
	class := r.PathValue("class")
	request := connectapi.Config{classSetting: class}
	if err := readBody(r, &request); err != nil {
		return response{}, err
	}
	plugin, err := pipeline.Find(a.Plugins, class)
	if err != nil {
		return response{}, badRequest("%v", err)
	}
	if a.pluginOf(request).Name != plugin.Name {
		return response{}, badRequest("Included connector type %s does not match request type %s",
			request[classSetting], class)
	}
	config, unresolved := a.unmask(request, nil)
	hasMaskedName := slices.ContainsFunc(slices.Collect(maps.Keys(request)), isMasked)
	if len(unresolved) > 0 || hasMaskedName { // a web console is editing a stored connector
		c, err := a.Operations.Get(r.Context(), request[nameSetting])
		if ignoreNotFound(err) != nil {
			return response{}, err
		}
		config, unresolved = a.unmask(request, c.Config)
	}
	return okResponse(a.validation(plugin, config, a.problems(config, unresolved))), nil
}

func (a *restServer) validation(
	plugin connect.Plugin, config map[string]string, problems []control.Problem,
) connectapi.Validation {
	messages := map[string][]string{}
	for _, p := range problems {
		name := cmp.Or(p.Setting, classSetting)
		messages[name] = append(messages[name], p.Message)
	}
	settings := pipeline.Implemented(pipeline.Settings(plugin, config))
	groups := []string{settingGroup}
	for _, name := range a.Operations.Ignored(config) {
		settings = append(settings, connect.Setting{Name: name, Ignored: true, Doc: "Has no effect."})
		groups = []string{settingGroup, connectapi.IgnoredGroup}
	}
	undeclared := maps.Clone(messages)
	for _, s := range settings {
		delete(undeclared, s.Name)
	}
	masked := a.mask(config)
	for _, name := range slices.Sorted(maps.Keys(undeclared)) {
		settings = append(settings, connect.Setting{Name: name})
		delete(masked, name) // it may be a misspelled password setting
	}
	result := connectapi.Validation{Name: config[classSetting], ErrorCount: len(problems),
		Groups: groups}
	for i, d := range settingDefinitions(settings) {
		value := connectapi.SettingValue{Name: d.Name, Value: d.Default, Visible: true,
			Recommended: append([]string{}, settings[i].Values...),
			Errors:      append([]string{}, messages[d.Name]...)}
		for _, name := range append(settings[i].Aliases, d.Name) {
			if text, given := masked[name]; given {
				value.Value = &text
			}
		}
		result.Configs = append(result.Configs, connectapi.ValidatedSetting{Definition: d, Value: value})
	}
	return result
}
