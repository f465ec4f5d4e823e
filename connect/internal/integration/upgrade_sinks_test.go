package integration

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/netio/wait"
)

// In a rolling upgrade, a sink's task can move back to a released worker, which must understand its
// offset metadata.
func TestUpgradeAndDowngradeSinks(t *testing.T) {
	s := newUpgradeSite(t)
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
	s.start(releasedBinary, append(sources, "--group", "sources")...)
	binaries := []string{releasedBinary, currentBinary}
	if !stopAll {
		binaries = append(binaries, releasedBinary, currentBinary)
	}
	for _, binary := range binaries {
		p := s.start(binary, sinks...)
		s.write()
		s.verify()
		s.stop(p)
	}
}

func TestUpgradeOrDowngradeRepeatsNoUncommittedAppend(t *testing.T) {
	s, ctx := newUpgradeSite(t), t.Context()
	config, out := filepath.Join(s.dir, "dump.properties"), filepath.Join(s.dir, "out")
	text := "name=dump\nconnector.class=file-sink\ntopics=lines\nfile=" + out
	suite.NoError(t, os.WriteFile(config, []byte(text), 0o600))
	producer := s.client(s.local)
	appendWith := func(binary string) {
		line := fmt.Sprint(len(s.written) + 1)
		s.written = append(s.written, line)
		record := &kgo.Record{Topic: "lines", Value: []byte(line)}
		suite.NoError(t, producer.ProduceSync(ctx, record).FirstErr())
		p := s.start(binary, "run", config)
		suite.NoError(t, wait.For(ctx, upgradePollInterval, upgradeTimeout, func() error {
			offsets, err := s.admin.FetchOffsets(ctx, "connect-dump")
			if offsets["lines"][0].At <= record.Offset {
				return fmt.Errorf("line %s is not committed: %v", line, err)
			}
			return nil
		}))
		s.stop(p)
		suite.NoError(t, s.compare("file", suite.Must(os.ReadFile(out))))
	}
	orders := [][2]string{{currentBinary, releasedBinary}, {releasedBinary, currentBinary}}
	if stopAll {
		orders = orders[1:]
	}
	appendWith(orders[0][0])
	for _, binaries := range orders {
		before := suite.Must(s.admin.FetchOffsets(ctx, "connect-dump")).Offsets()
		appendWith(binaries[0])
		// Rewind the group, as after a crash before the commit.
		suite.NoError(t, wait.For(ctx, upgradePollInterval, upgradeTimeout,
			func() error { return s.admin.CommitAllOffsets(ctx, "connect-dump", before) }))
		appendWith(binaries[1])
	}
}
