package connectapi

import (
	"fmt"
	"hash/crc32"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// MaskedName is the problem of a setting whose name UnmaskNames has not restored.
const MaskedName = "the name contains " + Hidden + " but stands for no stored setting; write it " +
	"with the salt itself, or read the connector's settings again"

// saltedName matches the end of Debezium's column.mask.hash.ALGORITHM.with.salt.SALT. With the
// salt, the values of a hashed column can be guessed.
var saltedName = regexp.MustCompile(`(?is)(with\.salt\.).+`)

// MaskName hides the secret in the name of a setting. Use it in messages, and MaskNames for a
// config.
func MaskName(name string) string { return saltedName.ReplaceAllString(name, "${1}"+Hidden) }

// NameSecrets returns what a Scrubber must hide of a name. The salt alone could be a common word.
func NameSecrets(name string) []string { return saltedName.FindAllString(name, 1) }

// MaskNames returns the distinct name under which each setting of a config is shown.
//
// Names that differ only in their secrets get a checksum of their values, which are lists of
// columns. With a serial number, an outdated copy could give a column the salt of another, and with
// a checksum of the salt, that could be guessed offline.
func MaskNames(config map[string]string) map[string]string {
	alike := map[string]int{}
	for name := range config {
		alike[MaskName(name)]++
	}
	shown, taken := map[string]string{}, map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(config)) {
		masked := MaskName(name)
		switch {
		case strings.Contains(name, Hidden): // a worker has masked it
			masked = name
		case alike[masked] > 1:
			masked += fmt.Sprintf("-%08x", crc32.ChecksumIEEE([]byte(config[name])))
		}
		for taken[masked] {
			masked += "+"
		}
		shown[name] = masked
		taken[masked] = true
	}
	return shown
}

// UnmaskNames returns a copy of next with the stored name for each masked name of stored. A masked
// name remains if it is unknown, or if next also has the stored name.
func UnmaskNames(next, stored map[string]string) map[string]string {
	restored := maps.Clone(next)
	for name, masked := range MaskNames(stored) {
		_, hasStored := next[name]
		if value, hasMasked := next[masked]; hasMasked && !hasStored {
			delete(restored, masked)
			restored[name] = value
		}
	}
	return restored
}
