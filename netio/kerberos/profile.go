package kerberos

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

const (
	systemProfile = "/etc/krb5.conf"
	// maxProfileBytes and maxProfileFiles bound one file and the number of included files.
	maxProfileBytes = 1 << 20
	maxProfileFiles = 256
	maxProfileDepth = 16
)

// krb5Profile holds the relations of krb5.conf and the files that it includes, in the order read.
// gokrb5's own parser rejects or misreads common files: it has no include directives, and lets a
// repeated section or key replace the first.
type krb5Profile struct {
	// Name is the path of the file, for messages.
	Name      string
	relations []relation
	files     int
}

// relation is one NAME = VALUE line. Its path is the section, any subsections, and the name.
type relation struct {
	path  []string
	value string
}

// readProfile reads the krb5.conf at path. An empty path means the files that KRB5_CONFIG lists,
// or else /etc/krb5.conf, which need not exist.
func readProfile(path string) (*krb5Profile, error) {
	p := &krb5Profile{Name: cmp.Or(path, os.Getenv("KRB5_CONFIG"), systemProfile)}
	paths := []string{path}
	if path == "" {
		paths = filepath.SplitList(p.Name)
	}
	var missing error
	for _, file := range paths {
		if _, err := os.Stat(file); errors.Is(err, fs.ErrNotExist) {
			missing = err
		} else if err := p.include(file); err != nil {
			return nil, fmt.Errorf("read the Kerberos configuration: %w", err)
		}
	}
	if p.files == 0 && missing != nil && (path != "" || p.Name != systemProfile) {
		return nil, fmt.Errorf("read the Kerberos configuration: %w", missing)
	}
	return p, nil
}

// Values returns the values of a relation, such as ("realms", "EXAMPLE.COM", "kdc").
func (p *krb5Profile) Values(path ...string) (values []string) {
	for _, r := range p.relations {
		if slices.Equal(r.path, path) {
			values = append(values, r.value)
		}
	}
	return values
}

// Default returns a setting of [libdefaults], or "". As in MIT Kerberos, the first value counts.
func (p *krb5Profile) Default(name string) string {
	return cmp.Or(p.Values("libdefaults", name)...)
}

// include reads a file, or the files of a directory.
func (p *krb5Profile) include(path string) error {
	if p.files++; p.files > maxProfileFiles {
		return fmt.Errorf("%s: more than %d files are included: check for a file that includes itself",
			path, maxProfileFiles)
	}
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return p.includeDirectory(path)
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	text, err := io.ReadAll(io.LimitReader(file, maxProfileBytes+1))
	if err = errors.Join(err, file.Close()); err != nil {
		return err
	}
	if len(text) > maxProfileBytes {
		return fmt.Errorf("%s is larger than %d bytes", path, maxProfileBytes)
	}
	return p.parse(path, string(text), p.include)
}

// includeDirectory skips the names that MIT Kerberos skips, such as backups and .rpmsave files.
func (p *krb5Profile) includeDirectory(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	const plain = "abcdefghijklmnopqrstuvwxyz0123456789-_"
	for _, entry := range entries {
		name := entry.Name()
		wanted := strings.HasSuffix(name, ".conf") || strings.Trim(strings.ToLower(name), plain) == ""
		if !wanted || name[0] == '.' || entry.IsDir() {
			continue
		}
		if err := p.include(filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	return nil
}

func (p *krb5Profile) parse(file, text string, include func(path string) error) error {
	var open []string // the section and its open subsections
	lines := strings.Split(strings.TrimPrefix(text, "\uFEFF"), "\n")
	for i := 0; i < len(lines); i++ {
		line := strings.TrimSpace(lines[i])
		name, value, isRelation := strings.Cut(line, "=")
		name, value = strings.TrimRight(name, "* \t"), strings.TrimSpace(value)
		if isRelation && value == "" && i+1 < len(lines) && strings.TrimSpace(lines[i+1]) == "{" {
			value, i = "{", i+1
		}
		switch words := strings.Fields(line); {
		case line == "" || line[0] == '#' || line[0] == ';':
		case len(words) > 1 && words[1][0] != '=' && (words[0] == "include" || words[0] == "includedir"):
			if err := include(strings.TrimSpace(line[len(words[0]):])); err != nil {
				return err
			}
		case line[0] == '[' && strings.Contains(line, "]") && len(open) <= 1:
			open = []string{strings.TrimSpace(line[1:strings.Index(line, "]")])}
		case len(open) == 0: // Text before the first section is a comment.
		case line[0] == '}' && len(open) > 1:
			open = open[:len(open)-1]
		case !isRelation || name == "" || len(open) > maxProfileDepth:
			return fmt.Errorf("%s: line %d: expected NAME = VALUE, or a } for each {", file, i+1)
		case profileValue(value) == "{":
			open = append(open, name)
		default:
			p.relations = append(p.relations,
				relation{append(slices.Clone(open), name), profileValue(value)})
		}
	}
	return nil
}

// profileValue removes the quotes around a value, or a comment after it.
func profileValue(text string) string {
	if quoted, ok := strings.CutPrefix(text, `"`); ok {
		text, _, _ = strings.Cut(quoted, `"`)
		return text
	}
	for _, comment := range []string{" #", "\t#", " ;", "\t;"} {
		text, _, _ = strings.Cut(text, comment)
	}
	return strings.TrimSpace(text)
}
