package logdir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"odradek/core/base/textsum"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
)

// The files that `kafka-storage format` writes.
const (
	metaPropertiesName = "meta.properties"
	bootstrapName      = "bootstrap.checkpoint"
)

// Property returns a value from meta.properties, or "" if the file does not have the key.
func Property(dir, key string) (value string, err error) {
	text, err := os.ReadFile(filepath.Join(dir, metaPropertiesName))
	if err != nil {
		return "", err
	}
	text, _ = textsum.Verify(text) // corrects a single flipped bit
	properties, err := config.ParseProperties(string(text))
	if err != nil {
		return "", fmt.Errorf("read meta.properties: %w", err)
	}
	for _, p := range properties {
		if p.Key == key {
			value = p.Value
		}
	}
	return value, nil
}

// HasMetadata reports whether the metadata log has a segment.
func HasMetadata(dir string) bool {
	segments, _ := fs.Glob(os.DirFS(dir), log.DirName(kafka.MetadataTopic, 0)+"/*.log")
	return len(segments) > 0
}

// HasQuorumState reports whether a member of a controller quorum has used the directory.
func HasQuorumState(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, log.DirName(kafka.MetadataTopic, 0), "quorum-state"))
	return err == nil
}

// InitialUsers returns the SCRAM credentials that a new cluster starts with. Once the directory
// has metadata the file is no longer needed, and an error reading it is ignored. parse is
// broker.ParseFirstUsers.
func InitialUsers(dir string, parse func([]byte) ([]*record.UserScramCredentialRecord, error)) (
	users []*record.UserScramCredentialRecord, err error) {
	path := filepath.Join(dir, bootstrapName)
	contents, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		path = filepath.Join(dir, log.DirName(kafka.MetadataTopic, 0), log.FormattedSnapshot)
		contents, err = os.ReadFile(path)
	}
	if err == nil {
		users, err = parse(contents)
	}
	if err == nil || errors.Is(err, fs.ErrNotExist) || HasMetadata(dir) {
		return users, nil
	}
	return nil, fmt.Errorf("read the initial users from %s: %w; restore the file, or delete "+
		"it and add the users again", path, err)
}
