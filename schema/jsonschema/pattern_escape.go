package jsonschema

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
)

const (
	// wideSpaces are Unicode's space separators.
	wideSpaces = ` \xA0\x{1680}\x{2000}\x{2001}\x{2002}\x{2003}\x{2004}\x{2005}\x{2006}\x{2007}` +
		`\x{2008}\x{2009}\x{200A}\x{202F}\x{205F}\x{3000}`
	lowercase  = `\p{Ll}\p{Other_Lowercase}`
	uppercase  = `\p{Lu}\p{Other_Uppercase}`
	alphabetic = `\p{L}\p{Nl}\p{Other_Alphabetic}`
	lineBreaks = `\x0A-\x0D\x85\x{2028}\x{2029}`
)

var (
	// sets has the members of the escapes that RE2 lacks or reads differently.
	sets = map[string]string{
		"s": `\x09-\x0D\x{2028}\x{2029}\x{FEFF}` + wideSpaces,
		"h": `\x09\x{180E}` + wideSpaces,
		"v": lineBreaks,
	}
	// unicodeSets has those that Java's flag U changes.
	unicodeSets = map[string]string{"d": `\p{Nd}`, "w": alphabetic + `\p{M}\p{Nd}\p{Pc}`}

	posixClass = regexp.MustCompile(
		`^(?:Lower|Upper|ASCII|Alpha|Digit|Alnum|Punct|Graph|Print|Blank|Cntrl|XDigit|Space)$`)

	// properties has the members of the properties that neither engine knows.
	properties = map[string]string{
		"javaLowerCase": lowercase, "javaUpperCase": uppercase, "javaTitleCase": `\p{Lt}`,
		"javaDigit": `\p{Nd}`, "javaLetter": `\p{L}`, "javaLetterOrDigit": `\p{L}\p{Nd}`,
		"javaAlphabetic": alphabetic, "javaIdeographic": `\p{Ideographic}`,
		"javaSpaceChar": `\p{Z}`, "javaISOControl": `\p{Cc}`,
		"javaWhitespace": `\x09-\x0D\x1C-\x20\x{1680}\x{2000}-\x{2006}\x{2008}-\x{200A}` +
			`\x{2028}\x{2029}\x{205F}\x{3000}`,
		"javaJavaIdentifierStart": `\p{L}\p{Nl}\p{Sc}\p{Pc}`,
		"javaJavaIdentifierPart": `\p{L}\p{Nl}\p{Sc}\p{Pc}\p{Nd}\p{Mc}\p{Mn}\p{Cf}` +
			`\x00-\x08\x0E-\x1B\x7F-\x9F`,
		"IsAlnum": alphabetic + `\p{Nd}`, "IsDigit": `\p{Nd}`, "IsTitlecase": `\p{Lt}`,
		"Alphabetic": alphabetic, "Lowercase": lowercase, "Uppercase": uppercase,
		"IsAlpha": alphabetic, "IsLower": lowercase, "IsUpper": uppercase, "IsSpace": `\p{White_Space}`,
		"IsWhiteSpace": `\p{White_Space}`, "LD": `\p{L}\p{Nd}`, "L1": `\x00-\xFF`, "all": `\s\S`,
	}

	codeUnits = regexp.MustCompile(`^([[:xdigit:]]{4})(?:\\u([[:xdigit:]]{4}))?`)
)

// beginsWithSet reports whether a text begins with an escape for more than one character.
func beginsWithSet(text string) bool {
	return len(text) > 1 && text[0] == '\\' && strings.ContainsAny(text[1:2], "dDwWsShHpP")
}

// escape translates what follows a backslash.
func (t *translator) escape(inClass bool) string {
	letter := t.takeRune()
	small := strings.ToLower(letter)
	switch {
	case letter == "S" && inClass, letter == "v":
	case sets[small] != "":
		return t.set(sets[small], letter != small, inClass)
	case unicodeSets[small] != "" && t.isSet('U'):
		return t.set(unicodeSets[small], letter != small, inClass)
	case small == "p" && t.skip("{"):
		return t.property(t.until("}"), letter, inClass)
	case letter == "Q":
		return literally(t.until(`\E`))
	case letter == "u":
		return t.codePoint()
	case letter == "0":
		return t.octal()
	case letter == "b" && inClass:
		return `\x08`
	case inClass:
	case letter == "R":
		return `(?:\r\n|[` + lineBreaks + `])`
	case letter == "Z":
		return `(?=(?:\r\n|[\n\r\x85\x{2028}\x{2029}])?\z)`
	case letter == "X", letter == "N", small == "b" && t.isSet('U'), letter == "b" && t.skip("{g}"):
		t.err = fmt.Errorf(`the escape \%s is not supported here`, letter)
	case letter == "k" && t.skip("<"):
		return backreference(t.until(">"))
	case "1" <= letter && letter <= "9" && t.digits("0123456789", 1) == "":
		return backreference(letter)
	}
	return `\` + letter
}

// backreference matches the empty string if its group has not matched, as in ECMA-262.
func backreference(group string) string { return `(?(` + group + `)\k<` + group + `>|)` }

func literally(text string) string {
	var out strings.Builder
	for _, c := range text {
		fmt.Fprintf(&out, `\x{%X}`, c)
	}
	return out.String()
}

func (t *translator) set(members string, negated, inClass bool) string {
	if !inClass {
		return bracketed(members, negated)
	}
	if negated {
		t.err = fmt.Errorf("the complement of [%.40s] is not supported inside a class", members)
	}
	return members
}

// property translates \p{name} or \P{name}.
func (t *translator) property(name, letter string, inClass bool) string {
	negated := letter == "P"
	if posixClass.MatchString(name) && t.isSet('U') {
		name = "Is" + name
	}
	members := cmp.Or(properties[name], properties[strings.TrimPrefix(name, "Is")])
	if members != "" {
		return t.set(members, negated, inClass)
	}
	if posixClass.MatchString(name) {
		if negated {
			name = "^" + name
		}
		return t.set("[:"+strings.ToLower(name)+":]", false, inClass)
	}
	key, value, _ := strings.Cut(name, "=")
	switch strings.ToLower(key) {
	case "script", "sc", "general_category", "gc":
		name = cmp.Or(value, name)
	case "block", "blk":
		name = "In" + value
	}
	name = strings.TrimPrefix(name, "Is")
	block, found := strings.CutPrefix(name, "In")
	if found && block != "" && unicode.IsUpper(rune(block[0])) {
		name = "Is" + strings.NewReplacer("_", "", " ", "").Replace(block) // regexp2's name
	}
	return `\` + letter + "{" + name + "}"
}

// codePoint translates what follows \u.
func (t *translator) codePoint() string {
	if strings.HasPrefix(t.rest, "{") {
		return `\x`
	}
	units := codeUnits.FindStringSubmatch(t.rest[:min(len(t.rest), 10)])
	if units == nil {
		return "u"
	}
	high, _ := strconv.ParseUint(units[1], 16, 16)
	low, _ := strconv.ParseUint(units[2], 16, 16) // zero if it is absent
	if c := utf16.DecodeRune(rune(high), rune(low)); c != unicode.ReplacementChar {
		t.take(len(units[0]))
		return literally(string(c))
	}
	return `\x{` + t.take(4) + "}"
}

// octal translates what follows \0, which in Java is a number up to 377.
func (t *translator) octal() string {
	digits := t.digits("01234567", 3)
	if len(digits) == 3 && digits[0] > '3' {
		digits = digits[:2]
	}
	code, _ := strconv.ParseUint(t.take(len(digits)), 8, 8) // zero without digits
	return literally(string(rune(code)))
}

// digits returns the allowed characters that come next, up to a limit.
func (t *translator) digits(allowed string, limit int) string {
	next := t.rest[:min(len(t.rest), limit)]
	return next[:len(next)-len(strings.TrimLeft(next, allowed))]
}
