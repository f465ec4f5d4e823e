package connection

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"unicode/utf16"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
)

// noProfile is the reserved name that selects no profile.
const noProfile = "none"

const (
	profileExtension = ".properties"
	currentFile      = "current"
)

var profileNamePattern = regexp.MustCompile(`^[A-Za-z0-9][\w.-]{0,63}$`)

// profileStore keeps the profiles in the user's configuration directory:
//
//	odradek/profiles/NAME.properties   Kafka client properties
//	odradek/profiles/current           the name of the current profile
//
// Only the owner can read the files, and each is replaced atomically. readProfile interprets them.
type profileStore struct {
	dir string // empty if the user has no home directory
}

// openProfileStore returns the store that the environment selects. The directory need not exist.
func openProfileStore(getenv func(string) string) profileStore {
	inHome := filepath.Join(getenv("HOME"), ".config")
	for _, base := range []string{getenv("XDG_CONFIG_HOME"), inHome} {
		if filepath.IsAbs(base) {
			return profileStore{filepath.Join(base, "odradek", "profiles")}
		}
	}
	return profileStore{}
}

// Path validates a name and returns the path of the profile, which need not exist.
func (s profileStore) Path(name string) (string, error) {
	switch {
	case name == noProfile:
		return "", cli.Usagef("the profile name %q is reserved: it selects no profile", name)
	case !profileNamePattern.MatchString(name):
		return "", cli.Usagef("invalid profile name %.80q: expected 1 to 64 characters from "+
			"a-z A-Z 0-9 . _ -, starting with a letter or digit", name)
	case s.dir == "":
		return "", errors.New("cannot locate the profiles: set $HOME or $XDG_CONFIG_HOME")
	}
	return filepath.Join(s.dir, name+profileExtension), nil
}

// Find is like Path, but fails with fs.ErrNotExist if there is no such profile.
func (s profileStore) Find(name string) (string, error) {
	path, err := s.Path(name)
	if err != nil {
		return "", err
	}
	if _, err = os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		return "", &cli.Error{Message: fmt.Sprintf("profile %q does not exist", name), Cause: err,
			Hint: "`odradek profiles list` shows the profiles"}
	}
	return path, err
}

// Names lists the profiles.
func (s profileStore) Names() (names []string, err error) {
	entries, err := os.ReadDir(s.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, entry := range entries {
		name, ok := strings.CutSuffix(entry.Name(), profileExtension)
		if ok && profileNamePattern.MatchString(name) {
			names = append(names, name)
		}
	}
	return names, clierr.Wrap("list the profiles", err)
}

// Current returns the name of the current profile, which may have been deleted, or noProfile.
func (s profileStore) Current() (string, error) {
	// A service account's home may be missing, a device, or another user's.
	if _, err := os.Lstat(filepath.Dir(s.dir)); s.dir == "" || err != nil {
		return noProfile, nil
	}
	text, path, err := cli.ReadText(nil, filepath.Join(s.dir, currentFile), cli.ConfigBytesMax)
	name := strings.TrimSpace(text)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return noProfile, nil
	} else if err == nil && !profileNamePattern.MatchString(name) {
		return "", &cli.Error{Message: path + " does not contain a profile name",
			Hint: "run `odradek profiles use NAME` or `odradek profiles use none`"}
	}
	return name, clierr.Wrap("read the current profile", err)
}

// SetCurrent makes a profile, or noProfile, current.
func (s profileStore) SetCurrent(name string) error {
	if s.dir == "" && name == noProfile {
		return nil
	}
	return clierr.Wrap("set the current profile",
		s.write(filepath.Join(s.dir, currentFile), name+"\n", os.Rename))
}

// Save writes a profile. Unless replace is set, it fails if the profile exists.
func (s profileStore) Save(name string, properties map[string]string, replace bool) error {
	path, err := s.Path(name)
	if err != nil {
		return err
	}
	publish := os.Link
	if replace {
		publish = os.Rename
	}
	return clierr.Wrap("save profile "+name, s.write(path, formatProperties(properties), publish))
}

func (s profileStore) write(path, text string, publish func(from, to string) error) error {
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

// formatProperties returns the text of a properties file. It is ASCII, so that Java's tools read it
// too.
func formatProperties(properties map[string]string) string {
	var out strings.Builder
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		fmt.Fprintf(&out, "%s=%s\n", escapeProperty(key, `\ =:#!`), escapeProperty(properties[key], `\`))
	}
	return out.String()
}

func escapeProperty(text, special string) string {
	var out strings.Builder
	for i, unit := range utf16.Encode([]rune(text)) {
		switch r := rune(unit); {
		case r < ' ' || r > '~':
			fmt.Fprintf(&out, `\u%04x`, unit)
		case strings.ContainsRune(special, r) || i == 0 && r == ' ':
			out.WriteString(`\` + string(r))
		default:
			out.WriteRune(r)
		}
	}
	return out.String()
}
