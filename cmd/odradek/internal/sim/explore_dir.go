package sim

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"golang.org/x/sys/unix"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/sim/explore"
)

// exploreDir is the directory of `sim explore`, locked against other searches.
type exploreDir struct {
	lock   *os.File
	corpus *explore.Corpus
}

// The contents of the directory.
const (
	corpusFile  = "corpus.json"
	findingsDir = "findings"
)

// openExploreDir creates the directory if necessary, and loads its corpus.
func openExploreDir(name string) (*exploreDir, error) {
	if err := os.MkdirAll(name, 0o777); err != nil {
		return nil, cli.FileError(err)
	}
	lock, err := os.Open(name)
	if err != nil {
		return nil, cli.FileError(err)
	}
	d := &exploreDir{lock: lock}
	if err := d.load(); err != nil {
		return nil, errors.Join(err, d.close())
	}
	return d, nil
}

func (d *exploreDir) load() error {
	if err := unix.Flock(int(d.lock.Fd()), unix.LOCK_EX|unix.LOCK_NB); errors.Is(err,
		unix.EWOULDBLOCK) {
		return &cli.Error{Message: d.path() + " is in use by another search", Cause: err,
			Hint: "give each search its own --dir and --seed"}
	} else if err != nil {
		return clierr.Wrap("lock "+d.path(), err)
	}
	build, err := buildID()
	if err != nil {
		return clierr.Wrap("identify this program", err)
	}
	if d.corpus, err = explore.LoadCorpus(d.path(corpusFile), build); err != nil {
		return &cli.Error{Message: err.Error(), Cause: err,
			Hint: "remove the file to start with an empty corpus, or use another --dir"}
	}
	return d.saveCorpus() // fail now if the directory is not writable
}

func (d *exploreDir) close() error { return d.lock.Close() }

func (d *exploreDir) path(names ...string) string {
	return filepath.Join(append([]string{d.lock.Name()}, names...)...)
}

// buildID identifies the running program by its contents, which unlike a version also covers
// uncommitted changes.
func buildID() (string, error) {
	name, err := os.Executable()
	if err != nil {
		return "", err
	}
	file, err := os.Open(name)
	if err != nil {
		return "", err
	}
	defer file.Close()
	sum := sha256.New()
	_, err = io.Copy(sum, file)
	return fmt.Sprintf("%x", sum.Sum(nil)), err
}

// saveCorpus fails if the path no longer leads to the locked directory, since another search may
// own the one that is there now.
func (d *exploreDir) saveCorpus() error {
	locked, lockedErr := d.lock.Stat()
	if current, err := os.Stat(d.path()); cmp.Or(lockedErr, err) != nil ||
		!os.SameFile(locked, current) {
		return &cli.Error{Cause: err,
			Message: "cannot save the corpus: " + d.path() + " was moved or removed during the search"}
	}
	if err := d.corpus.Save(d.path(corpusFile)); err != nil {
		return cli.FileError(err)
	}
	return nil
}

var notInName = regexp.MustCompile(`[^a-z0-9]+`)

// saveFinding writes a finding and returns its path. The name depends on the rule and the recipe,
// so a file is only ever replaced by the same run.
func (d *exploreDir) saveFinding(recipe explore.Recipe, o explore.Outcome) (string, error) {
	rule := notInName.ReplaceAllString(strings.ToLower(o.Rule), "-")
	path := d.path(findingsDir, fmt.Sprintf("%s-%s.json", rule, recipe.ID()))
	err := os.MkdirAll(filepath.Dir(path), 0o777)
	if err == nil {
		err = explore.Finding{Recipe: recipe, Failure: o.Summary(), Hash: o.Hash}.Save(path)
	}
	if err != nil {
		return "", cli.FileError(err)
	}
	return path, nil
}
