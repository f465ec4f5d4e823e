package logfile

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const datePattern = `(19|20)\d\d[-_.]?(0[1-9]|1[0-2])[-_.]?[0-3]\d`

var (
	archiveExtensions   = []string{".gz", ".bz2", ".zst", ".zstd", ".xz", ".lz4", ".zip", ".7z", ".Z"}
	temporaryExtensions = []string{".tmp", ".temp", ".part", ".partial"}

	suffix = regexp.MustCompile(`^([._-]+\d[\d._:TZ+-]*(\.backup)?|\.old|\.bak)$`)
	dated  = regexp.MustCompile(`^[._-]+(` + datePattern + `|20\d\d-\d\d|\d\d-\d\d-20\d\d|\d{10})`)
	stamp  = regexp.MustCompile(datePattern + `([-_T.]?\d\d[-_:.]?\d\d[-_:.]?\d\d(\.\d{3})?)?`)
	digits = regexp.MustCompile(`\d+`)
	index  = regexp.MustCompile(`^[._-]\d+$`)
	nonce  = regexp.MustCompile(`-?\d{9,}$`) // logback puts System.nanoTime before ".tmp"
	// serial matches what can vary between generations: a UUID, a hexadecimal or decimal number, a
	// month or a weekday. That covers the names of logrotate, Docker, Log4j, Logback, lumberjack and
	// the kubelet.
	serial = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|[0-9a-f]{16,}|\d+|` +
		`Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec|Mon|Tue|Wed|Thu|Fri|Sat|Sun`)
)

// Name is the parsed name of a file.
type Name struct {
	// Stem lacks the directory, and the extensions of archives and temporary files.
	Stem               string
	Archive, Temporary bool
}

// ParseName parses the last element of path.
func ParseName(path string) Name {
	n := Name{Stem: filepath.Base(path)}
	for {
		extension := filepath.Ext(n.Stem)
		switch rest := strings.TrimSuffix(n.Stem, extension); {
		case slices.Contains(archiveExtensions, extension):
			n.Stem, n.Archive = rest, true
		case slices.Contains(temporaryExtensions, extension):
			n.Stem, n.Temporary = nonce.ReplaceAllString(rest, ""), true
		default:
			return n
		}
	}
}

// Scheme returns what the generations of one rotation scheme have in common, such as "app.log.#".
func (n Name) Scheme() string { return digits.ReplaceAllString(n.Stem, "#") }

// Shape is like Scheme, but also covers serial numbers and dates that are written with letters.
func (n Name) Shape() string { return serial.ReplaceAllString(n.Stem, "#") }

// IsBackup reports whether the name is more usual for a copy than for a generation.
func (n Name) IsBackup() bool { return strings.Contains(n.Stem+".", ".bak.") }

// Stamp returns the date and time in the name, if they sort as text.
func (n Name) Stamp() string { return stamp.FindString(n.Stem) }

// Original is a name that a file may have had before rotation.
type Original struct {
	Name string
	// Certain is false if the file could as well be another log, as app-2.log is next to app.log.
	Certain bool
}

// Originals returns the stem, and each name that a number or date turns into the stem.
func (n Name) Originals() []Original {
	originals := []Original{{n.Stem, true}}
	for _, extension := range slices.Compact([]string{"", filepath.Ext(n.Stem)}) {
		if index.MatchString(extension) {
			continue
		}
		rest := strings.TrimSuffix(n.Stem, extension)
		for i := len(rest) - 1; i > 0; i-- {
			added := rest[i:]
			if strings.IndexByte("._-", added[0]) < 0 || !suffix.MatchString(added) {
				continue
			}
			certain := extension == "" && (added[0] == '.' || filepath.Ext(rest[:i]) != "") ||
				dated.MatchString(added) || n.Archive && index.MatchString(added)
			originals = append(originals, Original{rest[:i] + extension, certain})
		}
	}
	return originals
}

// Root returns the shortest original, which all generations of a file share.
func (n Name) Root() string {
	return slices.MinFunc(n.Originals(), func(a, b Original) int {
		return len(a.Name) - len(b.Name)
	}).Name
}
