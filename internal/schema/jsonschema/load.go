package jsonschema

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"odradek/internal/schema"
)

const (
	// baseURL is the directory of a schema without an $id. It is deep enough to keep "../a" apart
	// from "a".
	baseURL = "registry:///_/_/_/_/_/_/_/_/"
	rootURL = baseURL + "_root"

	// The library's compiler takes quadratic time in the number of subschemas, and keeps the URL of
	// each. These limits include the imports.
	subschemasMax = 20_000
	pathBytesMax  = 8 << 20
)

var errNoImport = errors.New("no such import")

// loader gives the library the root and its imports, and nothing else.
type loader struct {
	byName map[string]string // the URL of each import
	byURL  map[string]*Value
	names  []string // in the order of the imports

	anchors    []string // the locations of $dynamicAnchor
	links      links
	subschemas int
	pathBytes  int
}

func newLoader(root *Value, imports []schema.Import) (*loader, error) {
	l := &loader{byName: map[string]string{}, byURL: map[string]*Value{rootURL: root}}
	l.links = links{resources: map[string]*Value{}, anchors: map[string]bool{}}
	base := resolve(rootURL, idOf(root))
	documents := []string{rootURL}
	for i, imported := range imports {
		document, err := parseValue([]byte(imported.Text), false)
		if err != nil {
			return nil, fmt.Errorf("reference %.200q: %w", imported.Name, err)
		}
		name, _, _ := strings.Cut(imported.Name, "#")
		if name == "" || l.byName[name] != "" {
			continue
		}
		at := cmp.Or(resolve(base, name), resolve(rootURL, name), baseURL+url.QueryEscape(name))
		if l.byURL[at] != nil || at == base {
			at += "?" + strconv.Itoa(i)
		}
		l.byName[name], l.byURL[at] = at, document
		l.names, documents = append(l.names, name), append(documents, at)
	}
	for _, at := range documents {
		l.alias(resolve(at, idOf(l.byURL[at])), l.byURL[at])
	}
	return l, nil
}

func (l *loader) alias(at string, document *Value) {
	if at != "" && l.byURL[at] == nil {
		l.byURL[at] = document
	}
}

func idOf(v *Value) string { return cmp.Or(v.Get("$id").Text(), v.Get("id").Text()) }

// resolve returns the URL of a reference without its fragment, or "" if it has none.
func resolve(base, reference string) string {
	reference, _, _ = strings.Cut(reference, "#")
	b, baseErr := url.Parse(base)
	r, err := url.Parse(reference)
	if baseErr != nil || err != nil || !r.IsAbs() && (!b.IsAbs() || b.Opaque != "") {
		return ""
	}
	return b.ResolveReference(r).String()
}

// Load implements the library's URLLoader.
func (l *loader) Load(at string) (any, error) {
	document := l.byURL[at]
	if document == nil {
		return nil, errNoImport
	}
	return l.convert(document, at+"#", resolve(at, idOf(document)), false)
}

// convert is like Value.plain for a subschema, or for an object of subschemas if named is set. It
// counts them, and binds references to imports.
func (l *loader) convert(v *Value, location, base string, named bool) (any, error) {
	if _, boolean := v.Scalar.(bool); boolean || v.Members != nil && !named {
		l.subschemas++
	}
	if l.pathBytes += len(location); v.Members != nil {
		l.pathBytes += len(base)
	}
	if l.subschemas > subschemasMax || l.pathBytes > pathBytesMax {
		return nil, fmt.Errorf("the schema and its references have more than %d subschemas, or "+
			"their paths exceed %d bytes", subschemasMax, pathBytesMax)
	}
	if v.Members != nil {
		if id := idOf(v); id != "" && !strings.HasSuffix(location, "#") {
			base = resolve(base, id)
		}
		return l.convertObject(v, location, base, named)
	} else if v.Items == nil {
		return v.Scalar, nil
	}
	array := make([]any, len(v.Items))
	for i, item := range v.Items {
		var err error
		if array[i], err = l.convert(item, location+"/"+strconv.Itoa(i), base, false); err != nil {
			return nil, err
		}
	}
	return array, nil
}

func (l *loader) convertObject(v *Value, location, base string, named bool) (_ any, err error) {
	object, inRoot := make(map[string]any, len(v.Members)), strings.HasPrefix(location, rootURL+"#")
	if inRoot && l.links.resources[base] == nil {
		l.links.resources[base] = v
	}
	for _, m := range v.Members {
		keyword, text := m.Key, m.Value.Text()
		if named {
			keyword = ""
		}
		inner := location + "/" + url.PathEscape(escapeToken(m.Key))
		switch keyword {
		case "const", "enum":
			object[m.Key] = m.Value.plain()
		case "properties", "patternProperties", "definitions", "$defs", "dependencies",
			"dependentSchemas":
			object[m.Key], err = l.convert(m.Value, inner, base, true)
		default:
			object[m.Key], err = l.convert(m.Value, inner, base, false)
		}
		if err == nil && text != "" && (keyword == "$ref" || keyword == "$schema") {
			object[m.Key], err = l.bind(base, text)
		} else if text != "" && keyword == "$dynamicAnchor" {
			l.anchors = append(l.anchors, location)
		}
		if err != nil {
			return nil, err
		}
		if text, ok := object[m.Key].(string); ok && inRoot {
			l.links.note(base, keyword, text)
		}
	}
	return object, nil
}

// bind returns the URL for a reference. The exact name of an import selects it, whatever the base.
// Otherwise the names are relative to the base, like the reference.
func (l *loader) bind(base, reference string) (string, error) {
	name, _, _ := strings.Cut(reference, "#")
	if at := l.byName[name]; at != "" {
		return at + reference[len(name):], nil
	} else if name == "" {
		return reference, nil
	}
	target := resolve(base, name)
	if target == "" { // the library would take it for a reference to the base itself
		return "", unresolved(name)
	}
	for _, name := range l.names {
		if l.byURL[target] != nil || l.pathBytes > pathBytesMax {
			break
		}
		if l.pathBytes += len(name); resolve(base, name) == target {
			l.alias(target, l.byURL[l.byName[name]])
		}
	}
	return reference, nil
}

// value returns the subschema at a location of the library, or nil if it is in a metaschema.
func (l *loader) value(location string) *Value {
	at, fragment, _ := strings.Cut(location, "#")
	pointer, _ := url.PathUnescape(fragment)
	return l.byURL[at].at(pointer)
}

func unresolved(name string) error {
	return fmt.Errorf("cannot resolve %.200q: files and URLs are never read; register that schema "+
		"and add a reference with this name, or for $schema use draft 4, 6, 7, 2019-09 or 2020-12",
		shorten(name))
}

// shorten removes the artificial base from the URLs in a text.
var shorten = strings.NewReplacer(rootURL, "", baseURL, "").Replace
