package store

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"

	"odradek/cmd/odradek/internal/cli/clierr"
	"odradek/cmd/odradek/internal/cli/textfile"
)

// None is the reserved name that selects no profile.
const None = "none"

const (
	extension   = ".properties"
	currentFile = "current"
)

var namePattern = regexp.MustCompile(`^[A-Za-z0-9][\w.-]{0,63}$`)

// Store is a directory of profiles.
type Store struct {
	dir string // empty if the user has no home directory
}

// Open returns the store that the environment selects. The directory need not exist.
func Open(getenv func(string) string) Store {
	inHome := filepath.Join(getenv("HOME"), ".config")
	for _, base := range []string{getenv("XDG_CONFIG_HOME"), inHome} {
		if filepath.IsAbs(base) {
			return Store{filepath.Join(base, "odradek", "profiles")}
		}
	}
	return Store{}
}

// Path validates a name and returns the path of the profile, which need not exist.
func (s Store) Path(name string) (string, error) {
	switch {
	case name == None:
		return "", clierr.Usagef("the profile name %q is reserved: it selects no profile", name)
	case !namePattern.MatchString(name):
		return "", clierr.Usagef("invalid profile name %.80q: expected 1 to 64 characters from "+
			"a-z A-Z 0-9 . _ -, starting with a letter or digit", name)
	case s.dir == "":
		return "", errors.New("cannot locate the profiles: set $HOME or $XDG_CONFIG_HOME")
	}
	return filepath.Join(s.dir, name+extension), nil
}

// Find is like Path, but fails with fs.ErrNotExist if there is no such profile.
func (s Store) Find(name string) (string, error) {
	path, err := s.Path(name)
	if err != nil {
		return "", err
	}
	if _, err = os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		return "", &clierr.Error{Message: fmt.Sprintf("profile %q does not exist", name), Cause: err,
			Hint: "`odradek profiles list` shows the profiles"}
	}
	return path, err
}

// Names lists the profiles.
func (s Store) Names() (names []string, err error) {
	entries, err := os.ReadDir(s.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, entry := range entries {
		if name, ok := strings.CutSuffix(entry.Name(), extension); ok && namePattern.MatchString(name) {
			names = append(names, name)
		}
	}
	return names, clierr.Wrap("list the profiles", err)
}

// Current returns the name of the current profile, which may have been deleted, or None.
func (s Store) Current() (string, error) {
	// A service account's home may be missing, a device, or another user's.
	if _, err := os.Lstat(filepath.Dir(s.dir)); s.dir == "" || err != nil {
		return None, nil
	}
	text, path, err := textfile.Read(nil, filepath.Join(s.dir, currentFile), textfile.ConfigBytesMax)
	name := strings.TrimSpace(text)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return None, nil
	} else if err == nil && !namePattern.MatchString(name) {
		return "", &clierr.Error{Message: path + " does not contain a profile name",
			Hint: "run `odradek profiles use NAME` or `odradek profiles use none`"}
	}
	return name, clierr.Wrap("read the current profile", err)
}

// SetCurrent makes a profile, or None, current.
func (s Store) SetCurrent(name string) error {
	if s.dir == "" && name == None {
		return nil
	}
	return clierr.Wrap("set the current profile",
		s.write(filepath.Join(s.dir, currentFile), name+"\n", os.Rename))
}

// Save writes a profile. Unless replace is set, it fails if the profile exists.
func (s Store) Save(name string, properties map[string]string, replace bool) error {
	path, err := s.Path(name)
	if err != nil {
		return err
	}
	publish := os.Link
	if replace {
		publish = os.Rename
	}
	return clierr.Wrap("save profile "+name, s.write(path, format(properties), publish))
}

func (s Store) write(path, text string, publish func(from, to string) error) error {
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return err
	}
	file, err := os.CreateTemp(s.dir, ".new-") // has mode 0600
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	_, err = file.WriteString(text)
	if err = cmp.Or(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	return publish(file.Name(), path)
}
