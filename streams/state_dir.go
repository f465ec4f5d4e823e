package streams

import (
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"github.com/gofrs/flock"
)

// This file gives each instance of an application on a machine its own directory:
//
//	ROOT/APPLICATION/N/lock           held while an instance uses the directory
//	ROOT/APPLICATION/N/instance-id    the instance's identity in its group
//
// A restarted process takes the first free directory, and inherits the state and the instance ID
// that were left there.

const (
	// instancesMax bounds the search for a free directory.
	instancesMax    = 1024
	instanceIDBytes = 8
)

// stateDir is a locked directory.
type stateDir struct {
	Path       string
	InstanceID string
	lock       *flock.Flock
}

// lockStateDir locks the application's first free directory under root, and creates it if
// necessary.
func lockStateDir(root, application string) (*stateDir, error) {
	if !filepath.IsLocal(application) {
		return nil, fmt.Errorf("application ID %q is not a valid directory name", application)
	}
	for n := range instancesMax {
		path := filepath.Join(root, application, strconv.Itoa(n))
		if err := os.MkdirAll(path, 0o700); err != nil {
			return nil, err
		}
		d := &stateDir{Path: path, lock: flock.New(filepath.Join(path, "lock"))}
		locked, err := d.lock.TryLock()
		if err != nil {
			return nil, err
		}
		if !locked {
			continue
		}
		if d.InstanceID, err = loadInstanceID(filepath.Join(path, "instance-id")); err != nil {
			return nil, errors.Join(err, d.Unlock())
		}
		return d, nil
	}
	return nil, fmt.Errorf("all %d directories under %s are in use", instancesMax, root)
}

// Unlock releases the directory.
func (d *stateDir) Unlock() error { return d.lock.Unlock() }

// loadInstanceID reads the instance ID, and generates a new one if the file is missing or corrupt.
// The file is not synced: losing the ID only makes the group wait until the previous instance's
// session times out.
func loadInstanceID(path string) (string, error) {
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	if id, err := hex.DecodeString(string(text)); err == nil && len(id) == instanceIDBytes {
		return string(text), nil
	}
	id := make([]byte, instanceIDBytes)
	_, _ = rand.Read(id) // never fails
	text = hex.AppendEncode(nil, id)
	return string(text), os.WriteFile(path, text, 0o600)
}

// load decodes the JSON file name into value, and reports whether the file was intact.
func (d *stateDir) load(name string, value any) bool {
	data, err := os.ReadFile(filepath.Join(d.Path, name))
	return err == nil && json.Unmarshal(data, value) == nil
}

// save writes value to the JSON file name. A crash may lose the file.
func (d *stateDir) save(name string, value any) error {
	data, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(d.Path, name), data, 0o600)
}
