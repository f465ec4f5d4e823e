package node

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// kafkaIndexCache is a directory that Apache Kafka creates in its first log directory whenever it
// starts with tiered storage.
const kafkaIndexCache = "remote-log-index-cache"

// CheckKafkaTiering returns an error if Apache Kafka has moved records of a partition to its remote
// storage. Call it before the broker starts: recovery would drop the offsets and leader epochs of
// those records, and Kafka would then delete them.
//
// Otherwise it removes Kafka's index cache, so that the partitions that Odradek tiers later are not
// mistaken for Kafka's.
func (s *dirSet) CheckKafkaTiering() error {
	var caches []string
	for _, d := range s.Opened {
		path := filepath.Join(d.Path(), kafkaIndexCache)
		if _, err := os.Lstat(path); err == nil {
			caches = append(caches, path)
		}
	}
	if len(caches) == 0 {
		return nil
	}
	partitionDir := regexp.MustCompile(`-\d+$`) // excludes deleted, stray and future replicas
	for _, d := range s.Opened {
		entries, _ := os.ReadDir(d.Path()) // the broker reports a directory that it cannot read
		for _, e := range entries {
			path := filepath.Join(d.Path(), e.Name())
			if partitionDir.MatchString(e.Name()) && hasRemoteRecords(path) {
				return fmt.Errorf("%s has records in Apache Kafka's tiered storage, which Odradek cannot"+
					" read; start Kafka again, copy the records that you need to other topics, disable"+
					" tiering for all topics, and restart Kafka once without"+
					" remote.log.storage.system.enable", path)
			}
		}
	}
	for _, path := range caches {
		if err := os.RemoveAll(path); err != nil {
			return fmt.Errorf("remove Apache Kafka's cache: %w; delete the directory", err)
		}
	}
	return nil
}

// hasRemoteRecords reports whether a partition's leader epochs start before its first segment.
func hasRemoteRecords(dir string) bool {
	var version, count, epoch, start int64
	text, _ := os.ReadFile(filepath.Join(dir, "leader-epoch-checkpoint")) // missing means no epochs
	if _, err := fmt.Sscan(string(text), &version, &count, &epoch, &start); err != nil {
		return false
	}
	files, _ := os.ReadDir(dir) // sorted by name, and so by base offset
	first := slices.IndexFunc(files,
		func(f os.DirEntry) bool { return strings.HasSuffix(f.Name(), ".log") })
	if first < 0 {
		return false
	}
	base, err := strconv.ParseInt(strings.TrimSuffix(files[first].Name(), ".log"), 10, 64)
	return err == nil && start < base
}
