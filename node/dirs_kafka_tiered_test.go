package node

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"odradek/core/metadata/config"
	"odradek/diskio"
)

func TestCheckKafkaTiering(t *testing.T) {
	for name, c := range map[string]struct {
		partition, epochs string
		cache, rejected   bool
	}{
		"tiered by Kafka":   {"t-0", "0\n2\n0 0\n2 9\n", true, true},
		"tiered by Odradek": {"t-0", "0\n2\n0 0\n2 9\n", false, false},
		"all local":         {"t-0", "0\n1\n2 9\n", true, false},
		"no epochs":         {"t-0", "0\n0\n", true, false},
		"deleted":           {"t-0.0123abcd-delete", "0\n1\n0 0\n", true, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			dir, cache := filepath.Join("b", c.partition), filepath.Join("a", kafkaIndexCache)
			err := errors.Join(os.MkdirAll(dir, 0o700),
				os.WriteFile(filepath.Join(dir, "leader-epoch-checkpoint"), []byte(c.epochs), 0o600),
				os.WriteFile(filepath.Join(dir, "00000000000000000000.log.deleted"), nil, 0o600),
				os.WriteFile(filepath.Join(dir, "00000000000000000009.log"), nil, 0o600))
			if c.cache {
				err = errors.Join(err, os.MkdirAll(cache, 0o700))
			}
			s, openErr := openDirs(t.Context(), &config.Node{LogDir: "a", LogDirs: []string{"a", "b"}},
				func(string) diskio.Options { return diskio.Options{NoReserve: true} })
			if err = errors.Join(err, openErr); err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			err = s.CheckKafkaTiering()
			if _, missing := os.Stat(cache); (err != nil) != c.rejected || (missing == nil) != c.rejected {
				t.Errorf("error %v; the cache: %v", err, missing)
			}
		})
	}
}
