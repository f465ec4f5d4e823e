package web

import (
	"encoding/base64"
	"fmt"
	"net/url"
	"strings"
)

// nameMark is prepended to a name that cannot be a path segment by itself, such as "..", which
// browsers resolve even when it is percent-encoded. Topic names never need the mark.
const nameMark = "~"

// encodedMark precedes a name in base64. A proxy that removes a sub-path also decodes %2F and
// resolves the result, so the link to the group "a/../b" would otherwise open the group "b".
const encodedMark = nameMark + "_"

// Path returns the URL path with the given segments, each of which can be any name or number.
func Path(segments ...any) string {
	var path strings.Builder
	for _, segment := range segments {
		name := fmt.Sprint(segment)
		if strings.ContainsAny(name, "/\\\x00") {
			name = encodedMark + base64.RawURLEncoding.EncodeToString([]byte(name))
		} else if name == "" || name == "." || name == ".." || strings.HasPrefix(name, nameMark) {
			name = nameMark + name
		}
		path.WriteString("/" + url.PathEscape(name))
	}
	return path.String()
}

// Name returns the value of a wildcard in the route's pattern, reversing the encoding of Path.
func (r *Request) Name(wildcard string) string { return DecodeName(r.PathValue(wildcard)) }

// DecodeName returns the name in an unescaped segment of a Path.
func DecodeName(segment string) string {
	if encoded, ok := strings.CutPrefix(segment, encodedMark); ok {
		if name, err := base64.RawURLEncoding.DecodeString(encoded); err == nil {
			return string(name)
		}
	}
	return strings.TrimPrefix(segment, nameMark)
}

// With returns the request's URL with query parameters replaced, given as pairs of name and value.
// An empty value removes the parameter.
func (r *Request) With(pairs ...any) string {
	query := r.URL.Query()
	for i := 0; i+1 < len(pairs); i += 2 {
		name, value := fmt.Sprint(pairs[i]), fmt.Sprint(pairs[i+1])
		if query.Del(name); value != "" {
			query.Set(name, value)
		}
	}
	return strings.TrimSuffix(r.URL.EscapedPath()+"?"+query.Encode(), "?")
}
