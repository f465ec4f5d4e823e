package statedir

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

const (
	// InstancesMax bounds the search for a free directory.
	InstancesMax = 1024
	idBytes      = 8
)

// Dir is a locked directory.
type Dir struct {
	Path       string
	InstanceID string
	lock       *flock.Flock
}

// Lock locks the application's first free directory under root, and creates it if necessary.
func Lock(root, application string) (*Dir, error) {
	if !filepath.IsLocal(application) {
		return nil, fmt.Errorf("application ID %q is not a valid directory name", application)
	}
	for n := range InstancesMax {
		path := filepath.Join(root, application, strconv.Itoa(n))
		if err := os.MkdirAll(path, 0o700); err != nil {
			return nil, err
		}
		d := &Dir{Path: path, lock: flock.New(filepath.Join(path, "lock"))}
		locked, err := d.lock.TryLock()
		if err != nil {
			return nil, err
		}
		if !locked {
			continue
		}
		if d.InstanceID, err = loadID(filepath.Join(path, "instance-id")); err != nil {
			return nil, errors.Join(err, d.Unlock())
		}
		return d, nil
	}
	return nil, fmt.Errorf("all %d directories under %s are in use", InstancesMax, root)
}

// Unlock releases the directory.
func (d *Dir) Unlock() error { return d.lock.Unlock() }

// loadID reads the instance ID, and generates a new one if the file is missing or corrupt. The file
// is not synced: losing the ID only makes the group wait until the previous instance's session
// times out.
func loadID(path string) (string, error) {
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	if id, err := hex.DecodeString(string(text)); err == nil && len(id) == idBytes {
		return string(text), nil
	}
	id := make([]byte, idBytes)
	_, _ = rand.Read(id) // never fails
	text = hex.AppendEncode(nil, id)
	return string(text), os.WriteFile(path, text, 0o600)
}

// Load decodes the JSON file name into value, and reports whether the file was intact.
func (d *Dir) Load(name string, value any) bool {
	data, err := os.ReadFile(filepath.Join(d.Path, name))
	return err == nil && json.Unmarshal(data, value) == nil
}

// Save writes value to the JSON file name. A crash may lose the file.
func (d *Dir) Save(name string, value any) error {
	data, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(d.Path, name), data, 0o600)
}
