package providers

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"odradek/core/metadata/config"
)

// The values of config.providers.NAME.class.
const (
	FileClass      = "org.apache.kafka.common.config.provider.FileConfigProvider"
	DirectoryClass = "org.apache.kafka.common.config.provider.DirectoryConfigProvider"
	EnvClass       = "org.apache.kafka.common.config.provider.EnvVarConfigProvider"
)

// The parameters, config.providers.NAME.param.PARAMETER.
const (
	allowedPaths     = "allowed.paths"
	allowlistPattern = "allowlist.pattern"
)

// provider looks up one value.
type provider func(path, key string) (string, error)

// set maps names to providers.
type set map[string]provider

// New creates the providers listed in config.providers and returns a resolver that uses them. The
// resolver reads the files and the environment on each call, and is safe for concurrent use.
func New(settings map[string]string) (config.Resolver, error) {
	all := set{}
	for name := range strings.SplitSeq(settings[config.Providers], ",") {
		if name = strings.TrimSpace(name); name == "" {
			continue
		}
		var err error
		if all[name], err = newProvider(config.Providers+"."+name, settings); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func newProvider(prefix string, settings map[string]string) (provider, error) {
	parameter, create := allowedPaths, newFileProvider
	switch strings.TrimSpace(settings[prefix+".class"]) {
	case FileClass:
	case DirectoryClass:
		create = newDirectoryProvider
	case EnvClass:
		parameter, create = allowlistPattern, newEnvProvider
	default: // unknown class: fail only if a setting refers to this provider
		return func(_, _ string) (string, error) {
			return "", fmt.Errorf("%s.class must be %s, %s or %s", prefix, FileClass, DirectoryClass,
				EnvClass)
		}, nil
	}
	parameter = prefix + ".param." + parameter
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		// Reject unknown parameters. If a misspelt allow list parameter were ignored, the provider would
		// allow everything.
		if strings.HasPrefix(name, prefix+".") && name != parameter &&
			!strings.HasSuffix(name, ".class") {
			return nil, fmt.Errorf("%s is unknown: the provider's only parameter is %s", name, parameter)
		}
	}
	value, restricted := settings[parameter]
	p, err := create(strings.TrimSpace(value), restricted)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", parameter, err)
	}
	return p, nil
}

// Resolve implements config.Resolver.
func (all set) Resolve(value string) (string, error) {
	var failure error
	resolved := config.ReplaceReferences(value, func(r config.Reference) string {
		lookUp, declared := all[r.Provider]
		if !declared {
			return r.Text
		}
		found, err := lookUp(r.Path, r.Key)
		if err != nil {
			failure = cmp.Or(failure, fmt.Errorf("resolve %s: %w", r.Text, err))
		}
		return found
	})
	if failure != nil {
		return "", failure
	}
	return resolved, nil
}

func newEnvProvider(pattern string, restricted bool) (provider, error) {
	allowed, err := regexp.Compile(`^(?:` + pattern + `)$`)
	return func(path, key string) (string, error) {
		value, defined := os.LookupEnv(key)
		switch {
		case path != "":
			return "", errors.New("write ${PROVIDER:VARIABLE}, without a path or a default")
		case restricted && !allowed.MatchString(key):
			return "", errors.New("the variable does not match the provider's " + allowlistPattern)
		case !defined:
			return "", errors.New("the environment variable is not set")
		}
		return value, nil
	}, err
}
