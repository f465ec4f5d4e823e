package selection

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
)

// Settings holds the configs to set, as NAME=VALUE, and the names of those to reset to their
// defaults.
type Settings struct {
	Set   []string
	Unset []string
}

// Changes returns the operations for an IncrementalAlterConfigs request.
func (s Settings) Changes() ([]kadm.AlterConfig, error) {
	given, err := s.parse()
	if err != nil {
		return nil, err
	}
	var out []kadm.AlterConfig
	for _, pair := range given {
		out = append(out, kadm.AlterConfig{Op: kadm.SetConfig, Name: pair[0], Value: &pair[1]})
	}
	for _, key := range s.Unset {
		if strings.Contains(key, "=") {
			return nil, cli.Usagef("--unset takes names without values, not %q", key)
		}
		out = append(out, kadm.AlterConfig{Op: kadm.DeleteConfig, Name: key})
	}
	return out, nil
}

// Values returns the configs for a CreateTopics request.
func (s Settings) Values() (map[string]*string, error) {
	given, err := s.parse()
	if err != nil {
		return nil, err
	}
	out := map[string]*string{}
	for _, pair := range given {
		out[pair[0]] = &pair[1]
	}
	return out, nil
}

// parse splits the configs to set, and converts values such as 7d or 1GiB to numbers.
func (s Settings) parse() ([][2]string, error) {
	pairs, err := cli.ParsePairs(s.Set)
	for i, pair := range pairs {
		if pairs[i][1], err = units.ConfigValue(pair[0], pair[1]); err != nil {
			return nil, cli.Usagef("%v", err)
		}
	}
	return pairs, err
}
