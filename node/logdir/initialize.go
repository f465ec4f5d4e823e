package logdir

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/protocol/dirstate"
	"odradek/diskio"
	"odradek/node/nodeopts"
)

// IsInitialized reports whether a node or Initialize has used the directory.
func IsInitialized(path string) (bool, error) {
	entries, err := os.ReadDir(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		return e.Name() == dirstate.InitializedFile || e.Name() == metaPropertiesName ||
			e.IsDir() && log.IsDirName(e.Name())
	}), err
}

// Initialize creates the directory if necessary, and lets a node start on it even if
// auto.init.log.dirs.enable is false or its path has had another disk.
func Initialize(ctx context.Context, path string) error {
	directory, err := Open(ctx, path, diskio.Options{NoReserve: true})
	if err != nil {
		return err
	}
	err = os.WriteFile(filepath.Join(path, dirstate.InitializedFile), nil, 0o644)
	if err == nil {
		err = syncDir(path)
	}
	// Use Abandon rather than Close, to remove the lock file. If the node runs as another user, it
	// might be unable to open that file.
	return errors.Join(err, directory.Abandon())
}

func syncDir(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	err = dir.Sync()
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		err = nil // the file system cannot sync a directory, which diskio accepts too
	}
	return errors.Join(err, dir.Close())
}

// MountPoint returns the mount point of the file system that contains path, which must exist.
func MountPoint(path string) (string, error) {
	path, err := filepath.Abs(path)
	if err == nil {
		path, err = filepath.EvalSymlinks(path)
	}
	for ; err == nil; path = filepath.Dir(path) {
		var own, parent syscall.Stat_t
		err = errors.Join(syscall.Stat(path, &own), syscall.Stat(filepath.Dir(path), &parent))
		if err == nil && (own.Dev != parent.Dev || own.Ino == parent.Ino) {
			return path, nil
		}
	}
	return "", err
}

// OpenInitialized is like Open. If the node requires initialized directories and path is not
// initialized, it fails without writing anything.
func OpenInitialized(ctx context.Context, node *config.Node, path string,
	o diskio.Options) (*diskio.Directory, error) {
	if node.RequireInitializedDirs {
		initialized, err := IsInitialized(path)
		if err != nil {
			return nil, withHint(path, err)
		}
		if !initialized {
			return nil, &nodeopts.Error{
				Err: fmt.Errorf("log directory %s is not initialized, and %s is false", path,
					config.AutoInitLogDirs),
				Hint: "mount its disk; only if the disk is new or its data is permanently lost, run " +
					"`odradek init " + path + "` as the node's user",
			}
		}
	}
	return Open(ctx, path, o)
}
