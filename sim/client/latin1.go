package client

import (
	"reflect"
	"strings"
)

// Unreadable is U+FFFD, which a broker substitutes for each invalid UTF-8 sequence. With
// Options.Latin1, the caller puts Unreadable in a name, and the client sends invalid bytes in its
// place. The broker then decodes the same name that the caller wrote.
const Unreadable = "\uFFFD"

// invalidSequences are byte sequences that each decode to one Unreadable: a Latin-1 letter, a
// truncated sequence and a surrogate. In a name, Unreadable must not be followed by a non-ASCII
// byte, which could change the decoding.
var invalidSequences = [...]string{"\xe9", "\xe2\x82", "\xed\xa0\x80"}

// replaceTexts replaces a substring in every string of a kmsg struct.
func replaceTexts(value reflect.Value, old, with string) {
	switch value.Kind() {
	case reflect.String:
		if text := value.String(); strings.Contains(text, old) {
			value.SetString(strings.ReplaceAll(text, old, with))
		}
	case reflect.Pointer:
		if !value.IsNil() {
			replaceTexts(value.Elem(), old, with)
		}
	case reflect.Slice:
		if value.Type().Elem().Kind() == reflect.Uint8 {
			return
		}
		for i := range value.Len() {
			replaceTexts(value.Index(i), old, with)
		}
	case reflect.Struct:
		for i := range value.NumField() {
			if value.Type().Field(i).IsExported() {
				replaceTexts(value.Field(i), old, with)
			}
		}
	}
}
