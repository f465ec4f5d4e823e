package logfile

import (
	"path/filepath"
	"regexp"
	"strings"
)

// Likeness is how strongly a path suggests a copy of another file.
type Likeness int

const (
	// Unrelated is a path such as app-2.log or web.log, next to app.log.
	Unrelated Likeness = iota
	// Derived is a path such as app.log.friday, app-copy.log or old/app.log.
	Derived
	// Backup is a path such as app.log.orig, app.log~ or app.bak.
	Backup
)

var (
	backupWord = regexp.MustCompile(`(?i)~|(^|[^a-z])` +
		`(orig(inal)?|ba?k|bkp|backups?|copy|old|saved?|prev(ious)?|before)([^a-z]|$)`)
	wordSuffix = regexp.MustCompile(`^[ ._-][^/]*[a-zA-Z][^/]*$`)
)

// LikenessOf compares the path of a possible copy with that of its original.
func LikenessOf(path, original string) Likeness {
	if path == original {
		return Unrelated
	}
	extension := filepath.Ext(original)
	if !strings.HasPrefix(path, strings.TrimSuffix(original, extension)) {
		return likenessOfInsertion(path, original)
	}
	for _, stem := range []string{original, strings.TrimSuffix(original, extension) + "."} {
		added, extends := strings.CutPrefix(path, stem)
		isSuffix := stem == original || !strings.Contains(added, ".")
		if extends && isSuffix && !strings.Contains(added, "/") && backupWord.MatchString(added) {
			return Backup
		}
	}
	added, extends := strings.CutPrefix(path, original)
	if extends && extension != "" && wordSuffix.MatchString(added) {
		return Derived
	}
	return likenessOfInsertion(path, original)
}

// likenessOfInsertion returns Derived if path is original with an insertion that has a backupWord.
func likenessOfInsertion(path, original string) Likeness {
	length := len(path) - len(original)
	if length <= 0 {
		return Unrelated
	}
	i := len(original)
	for i > 0 && path[i-1+length] == original[i-1] {
		i--
	}
	for ; i <= len(original) && path[:i] == original[:i]; i++ {
		if backupWord.MatchString(path[i : i+length]) {
			return Derived
		}
	}
	return Unrelated
}
