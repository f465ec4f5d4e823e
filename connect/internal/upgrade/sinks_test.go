package upgrade

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/internal/testing/suite"
)

// A sink's task can move back to a released worker, which must understand its offset metadata.
func TestSinksAlternateBetweenVersions(t *testing.T) {
	s := newSite(t)
	sources, sinks := []string{"run"}, []string{"run"}
	for name, config := range s.connectors() {
		text := suite.Must(json.Marshal(map[string]any{"name": name, "config": config}))
		path := filepath.Join(s.dir, name+".json")
		suite.NoError(t, os.WriteFile(path, text, 0o600))
		if strings.HasSuffix(config["connector.class"], "-sink") {
			sinks = append(sinks, path)
		} else {
			sources = append(sources, path)
		}
	}
	s.write()
	s.start(released, append(sources, "--group", "sources")...)
	for _, binary := range []string{released, current, released, current} {
		p := s.start(binary, sinks...)
		s.write()
		s.verify()
		s.stop(p)
	}
}
