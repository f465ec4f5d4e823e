package budget

import "strings"

// Applications is the number of results of Application.
const Applications = 251

// Application maps a name, such as a client ID, to a number that the instances of one application
// are likely to share. It ignores the words that look generated: those with a digit, and
// hexadecimal ones of four or more letters.
func Application(name string) int {
	isSeparator := func(c rune) bool { return strings.ContainsRune("-_.:/@ ", c) }
	hash := 0
	for word := range strings.FieldsFuncSeq(name, isSeparator) {
		hexadecimal := len(word) >= 4 && strings.Trim(word, "abcdefABCDEF") == ""
		if hexadecimal || strings.ContainsAny(word, "0123456789") {
			continue
		}
		for _, c := range word {
			hash = (hash*31 + int(c)) % Applications
		}
	}
	return hash
}

// KindBytes returns the total balance of the shard's accounts of the same kind.
func (a *Account) KindBytes() int64 {
	if a.budget == nil {
		return a.bytes
	}
	return a.budget.used[a.kind]
}
