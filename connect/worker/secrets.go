package worker

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"odradek/client/connectapi"
	"odradek/connect"
	"odradek/core/metadata/config"
	"odradek/diskio/providers"
)

// This file resolves config providers within allow lists, and collects the resolved values
// and passwords that errors and logs must not contain.

// resolvedBytesMax bounds what the references of one config expand to.
const resolvedBytesMax = 4 << 20

// secretResolver resolves references to the config providers "file", "directory" and "env". It is
// safe for concurrent use.
type secretResolver struct {
	providers config.Resolver
	hasDirs   bool
	variables *regexp.Regexp
	// properties are the worker's, and declared has the providers in them.
	properties map[string]string
	declared   config.Resolver
}

// newSecretResolver allows only the given directories and variables. A * in a variable is a
// wildcard.
func newSecretResolver(dirs, variables []string) (*secretResolver, error) {
	var paths, patterns []string
	for _, dir := range dirs {
		path, err := filepath.Abs(dir)
		if err != nil || dir == "" || strings.Contains(path, ",") {
			return nil, fmt.Errorf("secret directory %q: use an absolute path without commas", dir)
		}
		paths = append(paths, path+string(filepath.Separator))
	}
	for _, name := range variables {
		patterns = append(patterns, strings.ReplaceAll(regexp.QuoteMeta(name), `\*`, ".*"))
	}
	allowed, err := regexp.Compile("^(?:" + strings.Join(patterns, "|") + ")$")
	if err != nil {
		return nil, fmt.Errorf("secret variables: %w", err)
	}
	all, err := providers.New(map[string]string{
		"config.providers":                               "file,directory,env",
		"config.providers.env.class":                     providers.EnvClass,
		"config.providers.file.class":                    providers.FileClass,
		"config.providers.file.param.allowed.paths":      strings.Join(paths, ","),
		"config.providers.directory.class":               providers.DirectoryClass,
		"config.providers.directory.param.allowed.paths": strings.Join(paths, ","),
	})
	if err != nil {
		return nil, fmt.Errorf("secret directories: %w", err)
	}
	return &secretResolver{providers: all, hasDirs: len(paths) > 0, variables: allowed}, nil
}

// declare adds the config.providers of a worker's properties, before the first use. A provider that
// has an allow list reads what that list allows. Any other is an alias of a built-in provider.
func (r *secretResolver) declare(properties map[string]string) (err error) {
	r.properties = properties
	r.declared, err = providers.New(properties)
	return err
}

// resolve returns the resolved settings, and a scrubber that redacts the substituted values and any
// passwords. The error joins a *connect.SettingError for each reference that failed.
func (r *secretResolver) resolve(
	settings map[string]string, isPassword func(name string) bool,
) (map[string]string, *connectapi.Scrubber, error) {
	resolved, size := map[string]string{}, 0
	var hidden []string
	var problems []error
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		if isMasked(name) { // the mask would become the salt
			problems = append(problems, &connect.SettingError{Name: name, Message: connectapi.MaskedName})
		}
		hidden = append(hidden, connectapi.NameSecrets(name)...)
		value := config.ReplaceReferences(settings[name], func(ref config.Reference) string {
			if size > resolvedBytesMax {
				return ""
			}
			value, err := r.lookUp(ref, settings)
			if size += len(value); size > resolvedBytesMax {
				err = fmt.Errorf("the references expand to more than %d bytes", resolvedBytesMax)
			}
			if err != nil {
				problems = append(problems, &connect.SettingError{Name: name, Message: err.Error()})
			} else if value != ref.Text {
				hidden = append(hidden, value)
			}
			return value
		})
		if resolved[name] = value; isPassword(name) {
			hidden = append(hidden, value)
		}
		hidden = append(hidden, connectapi.EmbeddedPasswords(value)...)
	}
	return resolved, connectapi.NewScrubber(hidden), errors.Join(problems...)
}

// builtinProviders maps provider classes to the built-in providers.
var builtinProviders = map[string]string{providers.FileClass: "file", providers.EnvClass: "env",
	providers.DirectoryClass: "directory"}

// lookUp resolves a reference. The connector's settings can declare aliases, but allow nothing.
func (r *secretResolver) lookUp(ref config.Reference, settings map[string]string) (string, error) {
	prefix := config.Providers + "." + ref.Provider
	allowList := r.properties[prefix+".param.allowed.paths"] +
		r.properties[prefix+".param.allowlist.pattern"]
	if allowList != "" {
		if value, err := r.declared.Resolve(ref.Text); value != ref.Text {
			return value, err
		}
	}
	text := ref.Text
	if class := cmp.Or(r.properties[prefix+".class"], settings[prefix+".class"]); class != "" {
		builtin, known := builtinProviders[strings.TrimSpace(class)]
		if !known {
			return "", fmt.Errorf("%s.class is not one of Kafka's providers; use ${file:PATH:KEY}, "+
				"${directory:PATH:FILE} or ${env:NAME}, which need no declaration", prefix)
		}
		text, ref.Provider = "${"+builtin+strings.TrimPrefix(text, "${"+ref.Provider), builtin
	}
	switch {
	case ref.Provider == "env" && !r.variables.MatchString(ref.Key):
		return "", fmt.Errorf("%s is not allowed: start the worker with --allow-env", ref.Text)
	case (ref.Provider == "file" || ref.Provider == "directory") && !r.hasDirs:
		// Package providers would treat an empty allow list as allowing every path.
		return "", fmt.Errorf("%s is not allowed: start the worker with --allow-dir", ref.Text)
	}
	return r.providers.Resolve(text)
}
