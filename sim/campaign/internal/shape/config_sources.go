package shape

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/metadata/config"
	"odradek/sim/chance"
)

// sources spreads the settings over a properties file, environment variables and flags. The broker
// must behave the same wherever a setting comes from.
func (s *Shape) sources() config.Sources {
	draw := chance.New(s.Seed, "sources")
	given := config.Sources{FileName: "server.properties",
		File:        "# the settings of a run\n\n! by somebody\n",
		Environment: []string{"HOME=/", "KAFKA_HEAP_OPTS=-Xmx1G", "KAFKA_UI_PORT=8080"}}
	for i, entry := range s.Settings {
		if slices.ContainsFunc(s.Settings[i+1:], func(later config.Entry) bool {
			return later.Name == entry.Name
		}) {
			continue // the later of two values wins
		}
		upper := strings.ToUpper(entry.Name)
		where := draw.Below(6)
		if entry.Value == "" {
			where = 5
		}
		switch where {
		case 0:
			given.File += fmt.Sprintf("%s=%s\r\n", entry.Name, entry.Value)
		case 1: // a line continuation and redundant escapes
			given.File += fmt.Sprintf("  %s \\\n   : %s\n", strings.ReplaceAll(entry.Name, ".", `\.`),
				entry.Value)
		case 2:
			given.File += fmt.Sprintf("%s\t\\u%04x%s\n", entry.Name, entry.Value[0], entry.Value[1:])
		case 3:
			given.Environment = append(given.Environment,
				config.EnvironmentPrefix+strings.ReplaceAll(upper, ".", "_")+"="+entry.Value)
		case 4:
			given.Environment = append(given.Environment,
				config.KafkaEnvironmentPrefix+strings.ReplaceAll(upper, ".", "_")+"="+entry.Value)
		default:
			given.Flags = append(given.Flags, entry)
		}
	}
	return given
}
