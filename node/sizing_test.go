package node

import (
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
	"odradek/node/logging"
)

func hostWith(cpus, fileLimit, dirs int, volumeBytes int64) host {
	v := hostVolume{paths: make([]string, dirs), dataDirs: dirs, bytes: volumeBytes}
	return host{cpus: cpus, fileLimit: fileLimit, volumes: []hostVolume{v}}
}

func TestDefaultShardsFitTheHost(t *testing.T) {
	const gib, many = 1 << 30, 1 << 20
	lowMemory := hostWith(64, many, 1, 0)
	lowMemory.memoryBytes = gib / 2
	smallMetadata := hostWith(64, many, 1, 1000*gib)
	smallMetadata.volumes = append(smallMetadata.volumes, hostVolume{paths: []string{"m"}, bytes: gib})
	for _, c := range []struct {
		host host
		want int
	}{
		{hostWith(4, many, 1, gib/2), 1}, {hostWith(8, many, 1, gib), 1},
		{hostWith(64, many, 1, 8*gib), 4}, {hostWith(64, many, 2, 8*gib), 2},
		{hostWith(64, many, 1, 1000*gib), 64}, {hostWith(64, many, 1, 0), 64},
		{hostWith(64, 1024, 1, 0), 12}, {lowMemory, 4}, {smallMetadata, 64},
	} {
		if got := c.host.defaultShards(); got != c.want {
			t.Errorf("%+v: %d shards, want %d", c.host, got, c.want)
		}
		suite.NoError(t, c.host.check(c.want))
	}
}

func TestImpossibleShardsAreRejectedWithARemedy(t *testing.T) {
	for _, h := range []host{hostWith(64, 1<<20, 1, 1<<30), hostWith(64, 200, 1, 0)} {
		err := h.check(64)
		if !errors.Is(err, ErrConfig) {
			t.Fatalf("%+v: got %v", h, err)
		}
		_, remedy, _ := strings.Cut(err.Error(), "set shards=")
		var shards int
		suite.Must(fmt.Sscanf(remedy, "%d,", &shards))
		suite.NoError(t, h.check(shards))
	}
}

func TestDirectoriesOnOneVolumeShareIt(t *testing.T) {
	dir := t.TempDir()
	h := suite.Must(inspectHost(&config.Node{LogDir: filepath.Join(dir, "metadata"),
		LogDirs: []string{filepath.Join(dir, "a"), filepath.Join(dir, "b")}}, 0))
	if len(h.volumes) != 1 || h.journals(4) != 9 {
		t.Errorf("got %d journals on %+v", h.journals(4), h.volumes)
	}
}

func TestConnectionsGetWhatFilesDoNotUse(t *testing.T) {
	for _, limit := range []int{1024, 4096, 65536} {
		l := hostWith(1, limit, 1, 0).descriptorLimits(1)
		if got := l.connections + l.spare(10); got < limit*3/4 {
			t.Errorf("a limit of %d allows only %d connections", limit, got)
		}
		for open := range l.files {
			if free := limit - l.connections - l.spare(open) - open; free < min(limit/8, 256) {
				t.Fatalf("a limit of %d leaves %d descriptors with %d files", limit, free, open)
			}
		}
	}
}

func TestTooFewFilesAreLoggedOnceWithALimitThatSuffices(t *testing.T) {
	const shards, partitions = 2, 5000
	for _, limit := range []int{200, 1024, 20_000} {
		var out strings.Builder
		r := &runner{host: hostWith(shards, limit, 1, 0),
			log: logging.Forward(slog.NewTextHandler(&out, nil), time.Now)}
		files := r.host.descriptorLimits(shards).segments / shards
		r.logTooFewFiles(partitions, files)
		r.logTooFewFiles(partitions+1, files)
		r.log.Flush()
		_, remedy, _ := strings.Cut(out.String(), "LimitNOFILE)")
		_, err := fmt.Sscanf(remedy, " to %d", &r.host.fileLimit)
		if err != nil || strings.Count(out.String(), "\n") != 1 {
			t.Fatalf("logged %q", &out)
		}
		if got := r.host.descriptorLimits(shards).segments / shards; got < 2*partitions {
			t.Errorf("the advised limit of %d keeps %d files open", r.host.fileLimit, got)
		}
	}
}
