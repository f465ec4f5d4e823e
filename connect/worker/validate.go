package worker

import (
	"errors"

	"odradek/connect"
	"odradek/connect/internal/pipeline"
)

// Validate checks a connector's settings and resolves their references, but connects to nothing,
// so config needs no ClientOptions. The error joins one error per problem, which is a
// *connect.SettingError if it concerns a single setting.
func Validate(config Config, settings map[string]string) error {
	w, err := newOffline(config)
	if err != nil {
		return err
	}
	var all []error
	for _, p := range w.operations.Validate(settings) {
		if p.Setting == "" {
			all = append(all, errors.New(p.Message))
		} else {
			all = append(all, &connect.SettingError{Name: p.Setting, Message: p.Message})
		}
	}
	return errors.Join(all...)
}

// Ignored returns the sorted keys of the settings that have no effect, or nil if Validate fails.
func Ignored(config Config, settings map[string]string) []string {
	w, err := newOffline(config)
	if err != nil {
		return nil
	}
	return w.operations.Ignored(settings)
}

// ValidateProperties checks Config.Properties, and returns the sorted keys that have no effect.
// The defaults of connectors' settings are checked with each connector that inherits them.
func ValidateProperties(properties map[string]string) (ignored []string, _ error) {
	w, err := newOffline(Config{Properties: properties})
	if err != nil {
		return nil, err
	}
	return w.config.properties.Ignored, nil
}

// Settings returns the settings of a connector.class, including those that the worker interprets.
func Settings(plugins []connect.Plugin, class string) ([]connect.Setting, error) {
	plugin, err := pipeline.Find(plugins, class)
	if err != nil {
		return nil, err
	}
	return pipeline.Settings(plugin, nil), nil
}
