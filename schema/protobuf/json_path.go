package protobuf

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"
)

var (
	position   = regexp.MustCompile(`^(syntax error )?\(line (\d+):(\d+)\): `)
	simpleName = regexp.MustCompile(`^\w+$`)
)

// withPath replaces the line and column in an error of protojson with the path in the document.
func withPath(err error, document []byte) error {
	text := err.Error()
	if strings.Contains(text, "exceeded max recursion depth") {
		return errRecordNesting
	}
	match := position.FindStringSubmatch(text)
	if match == nil {
		return fmt.Errorf("invalid document: %w", err)
	}
	line, _ := strconv.Atoi(match[2])
	column, _ := strconv.Atoi(match[3])
	offset := 0
	for range line - 1 {
		offset += bytes.IndexByte(document[offset:], '\n') + 1
	}
	for range column - 1 {
		_, n := utf8.DecodeRune(document[offset:])
		offset += n
	}
	return fmt.Errorf("%s: %s", pathAt(document, offset), text[len(match[0]):])
}

// level is an open object or array.
type level struct {
	object bool
	tokens int // the keys and values that have begun
	key    string
}

// pathAt returns the path of the key or value that begins at an offset.
func pathAt(document []byte, offset int) string {
	var open []level
	d := json.NewDecoder(bytes.NewReader(document))
	d.UseNumber()
	for {
		token, err := d.Token()
		if err != nil {
			break
		}
		if token == json.Delim('}') || token == json.Delim(']') {
			open = open[:len(open)-1]
		} else if len(open) > 0 {
			l := &open[len(open)-1]
			if l.tokens++; l.object && l.tokens%2 == 1 {
				l.key, _ = token.(string)
			}
		}
		if d.InputOffset() > int64(offset) {
			break
		}
		if token == json.Delim('{') || token == json.Delim('[') {
			open = append(open, level{object: token == json.Delim('{')})
		}
	}
	path := []byte("$")
	for _, l := range open {
		switch {
		case l.tokens == 0:
		case !l.object:
			path = fmt.Appendf(path, "[%d]", l.tokens-1)
		case simpleName.MatchString(l.key):
			path = fmt.Appendf(path, ".%.100s", l.key)
		default:
			path = fmt.Appendf(path, "[%.100q]", l.key)
		}
	}
	return string(path)
}
