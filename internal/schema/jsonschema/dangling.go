package jsonschema

import (
	"cmp"
	"fmt"
	"net/url"
	"strings"
)

// links are the references of the root document and their possible targets. The library follows
// references in a random order, so its error for a schema with several dangling ones varies.
type links struct {
	references []link            // in the order of the text
	resources  map[string]*Value // by base URL
	anchors    map[string]bool
}

type link struct{ base, reference string }

// note records a member of a subschema. The text of a $ref is already bound.
func (l *links) note(base, keyword, text string) {
	switch _, fragment, _ := strings.Cut(text, "#"); keyword {
	case "$ref":
		l.references = append(l.references, link{base, text})
	case "$anchor", "$dynamicAnchor":
		l.anchors[text] = true
	case "$id", "id":
		l.anchors[fragment] = true
	}
}

// dangling returns an error for the first reference of the root that has no target, or nil.
func (l *loader) dangling() error {
	for _, r := range l.links.references {
		name, fragment, _ := strings.Cut(r.reference, "#")
		fragment, _ = url.PathUnescape(fragment)
		at := r.base
		if name != "" {
			at = resolve(r.base, name)
		}
		own := l.links.resources[at]
		switch document, pointer := cmp.Or(own, l.byURL[at]), strings.HasPrefix(fragment, "/"); {
		case strings.Contains(at, "://json-schema.org/"):
		case document == nil:
			return unresolved(at)
		case pointer && document.at(fragment) == nil,
			!pointer && fragment != "" && own != nil && !l.links.anchors[fragment]:
			return fmt.Errorf("invalid JSON Schema: $ref %.200q not found", shorten(r.reference))
		}
	}
	return nil
}
