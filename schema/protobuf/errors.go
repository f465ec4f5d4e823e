package protobuf

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// guard turns a panic into an error. The libraries trust descriptors: for example, they assume that
// a message named google.protobuf.Timestamp has the usual fields.
func guard(err *error) {
	if p := recover(); p != nil {
		*err = plain(fmt.Errorf("the schema has an unsupported definition: %v", p))
	}
}

// The Protobuf library picks the space in its prefix at random for each build.
var libraryPrefix = regexp.MustCompile(`\bproto:[ \x{a0}]`)

// plain makes a library's error deterministic, and short even if it quotes the input.
func plain(err error) error {
	const bytesMax = 1000
	text := err.Error()
	if len(text) > bytesMax {
		text = text[:bytesMax] + "..."
	}
	return errors.New(strings.ToValidUTF8(libraryPrefix.ReplaceAllString(text, ""), "?"))
}
