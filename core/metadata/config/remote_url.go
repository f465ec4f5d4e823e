package config

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
)

// RemoteLocation is a parsed remote.storage.url. Either Bucket or Directory is set.
type RemoteLocation struct {
	// Prefix has no slash at either end, and may be empty.
	Bucket, Prefix string
	// Directory is relative only for the default store of a relative log directory.
	Directory string
}

// ParseRemoteURL parses s3://bucket/prefix, file:///absolute/path or file:relative/path. The text
// is literal: percent signs are not decoded. Errors omit the URL, which may hold credentials.
func ParseRemoteURL(url string) (RemoteLocation, error) {
	if isList(url) {
		return RemoteLocation{}, errors.New("expected one URL, not a list: a cluster has one store")
	}
	if directory, ok := strings.CutPrefix(url, "file://"); ok {
		if !path.IsAbs(directory) {
			return RemoteLocation{}, errors.New("a file URL needs three slashes: file:///absolute/path")
		}
		return RemoteLocation{Directory: path.Clean(directory)}, nil
	}
	if directory, ok := strings.CutPrefix(url, "file:"); ok && directory != "" {
		return RemoteLocation{Directory: path.Clean(directory)}, nil
	}
	rest, ok := strings.CutPrefix(url, "s3://")
	bucket, prefix, _ := strings.Cut(rest, "/")
	prefix = strings.TrimSuffix(prefix, "/")
	switch {
	case !ok || bucket == "":
		return RemoteLocation{}, errors.New("expected s3://bucket/prefix or file:///absolute/path")
	case strings.ContainsAny(rest, "@?#") || strings.Contains(bucket, ":"):
		return RemoteLocation{}, errors.New("expected only s3://bucket/prefix: credentials, the" +
			" endpoint and other options have their own settings")
	case prefix != "" && path.Clean("/"+prefix) != "/"+prefix:
		return RemoteLocation{}, errors.New(`the prefix must not have empty, "." or ".." elements`)
	}
	return RemoteLocation{Bucket: bucket, Prefix: prefix}, nil
}

// isList reports whether a second URL, absolute path or bucket follows a separator. Other commas
// and spaces are part of a name.
func isList(url string) bool {
	rest, isS3 := strings.CutPrefix(url, "s3://")
	bucket, _, _ := strings.Cut(rest, "/")
	items := strings.FieldsFunc(url, func(r rune) bool { return strings.ContainsRune(",; \t\n", r) })
	return isS3 && strings.Contains(bucket, ",") ||
		len(items) > 1 && slices.ContainsFunc(items[1:], func(item string) bool {
			return path.IsAbs(item) || strings.HasPrefix(item, "file:") || strings.Contains(item, "://")
		})
}

// checkRemoteURL validates a configured URL against the node's log directories. It compares only
// the text of the paths.
func checkRemoteURL(url string, directories []string) error {
	at, err := ParseRemoteURL(url)
	if err != nil {
		return fmt.Errorf("invalid %s: %w", RemoteStorageURL, err)
	}
	if at.Directory == "" {
		return nil
	}
	if !path.IsAbs(at.Directory) {
		return invalid(RemoteStorageURL, url, "expected file:///absolute/path")
	}
	if directory := overlapped(directories, at.Directory); directory != "" {
		return invalid(RemoteStorageURL, url, "overlaps the log directory "+directory+
			": choose a separate directory")
	}
	return nil
}

// overlapped returns a directory that is, contains or is inside store, or "" if there is none.
func overlapped(directories []string, store string) string {
	for _, directory := range directories {
		if contains(directory, store) || contains(store, directory) {
			return directory
		}
	}
	return ""
}

// contains reports whether inner is the directory outer or below it.
func contains(outer, inner string) bool {
	return strings.HasPrefix(path.Clean(inner)+"/", strings.TrimSuffix(path.Clean(outer), "/")+"/")
}

// defaultRemoteURL returns the URL of a sibling of the first log directory, or "" if that has no
// name or the sibling overlaps another one.
func defaultRemoteURL(directories []string) string {
	first := path.Clean(directories[0])
	switch name, store := path.Base(first), first+"-remote"; {
	case name == "." || name == ".." || name == "/" || overlapped(directories, store) != "":
		return ""
	case path.IsAbs(store):
		return "file://" + store
	default:
		return "file:" + store
	}
}

// remotePlugin names the class that implements the store of Kafka's tiered storage.
const remotePlugin = "remote.log.storage.manager.class.name"

// checkRemotePlugin rejects the settings of a Kafka broker that uses tiered storage.
func (s *Static) checkRemotePlugin(all []rawSetting) error {
	var plugin rawSetting
	for _, setting := range all {
		if setting.name == remotePlugin {
			plugin = setting
		}
	}
	if on, _ := s.Get(RemoteSystemEnable); on != "true" || strings.TrimSpace(plugin.value) == "" {
		return nil
	}
	return fmt.Errorf("%s: %w: %s names a Java plugin, whose remote records this broker cannot read:"+
		" disable tiering for all topics in Kafka, then remove %s; to tier new records, set %s",
		plugin.place, ErrNotServed, remotePlugin, RemoteSystemEnable, RemoteStorageURL)
}
