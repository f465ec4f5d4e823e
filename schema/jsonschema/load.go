package jsonschema

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/url"
	"regexp"
	"strings"

	"odradek/schema"
)

const (
	// baseURL is the directory of a schema without an $id. It is deep enough to keep "../a" apart
	// from "a".
	baseURL = "registry:///_/_/_/_/_/_/_/_/"
	rootURL = baseURL + "_root"

	resourceBytes = 96 + 3*entryBytes
)

// document is the root schema or an import.
type document struct {
	name string // empty for the root
	url  string
	root *Value
}

// resource is a document, or a subschema with an $id. References in it are relative to its URL.
type resource struct {
	dialect
	url      string
	root     *Value
	document *document
	// dynamic has the subschemas with a $dynamicAnchor, once the compiler has entered the resource.
	dynamic map[string]node
}

// loader finds the targets of references in the root and its imports, and nowhere else. Of several
// subschemas with one name, the first counts.
type loader struct {
	meter
	// flaw is the first fault that Parse tolerates, but CheckNew does not.
	flaw error

	documents  []*document // the root is first
	byName     map[string]*Value
	byURL      map[string]*Value
	resources  map[*Value]*resource
	ids        map[scoped]*Value      // by document
	anchors    map[scoped]*Value      // by resource
	extensible map[*resource][]*Value // the subschemas with a $dynamicAnchor
	// deferred are the values of unknown keywords, which are indexed last.
	deferred []*Value
}

// scoped is a name within the document or resource with a given root.
type scoped struct {
	root *Value
	name string
}

func newLoader(source schema.Source) *loader {
	l := &loader{
		meter:      meter{steps: parseStepsMax},
		byName:     map[string]*Value{},
		byURL:      map[string]*Value{},
		resources:  map[*Value]*resource{},
		ids:        map[scoped]*Value{},
		anchors:    map[scoped]*Value{},
		extensible: map[*resource][]*Value{},
	}
	root := l.parse(source.Text)
	l.documents = []*document{{url: rootURL, root: root}}
	base := l.join(rootURL, idOf(root))
	l.addURL(base, root)
	for _, imported := range source.Imports {
		if err := catch(func() { l.addImport(base, imported) }); err != nil {
			abortf("reference %.200q: %w", imported.Name, err)
		}
	}
	for _, d := range l.documents {
		l.addURL(l.join(d.url, idOf(d.root)), d.root)
	}
	for _, d := range l.documents {
		l.index(d.root, &resource{dialect: dialect{draft: 7}, url: d.url, document: d})
	}
	for i := 0; i < len(l.deferred); i++ {
		l.index(l.deferred[i], l.resourceOf(l.deferred[i]))
	}
	return l
}

func (l *loader) addImport(base string, imported schema.Import) {
	l.hold(resourceBytes + textBytes(imported.Name))
	root := l.parse(imported.Text)
	name, _, _ := strings.Cut(imported.Name, "#")
	if name == "" || l.byName[name] != nil {
		return
	}
	d := &document{name: name, url: l.join(base, name), root: root}
	l.documents = append(l.documents, d)
	l.byName[name] = root
	l.addURL(d.url, root)
}

func (l *loader) addURL(at string, v *Value) {
	l.hold(textBytes(at))
	addFirst(l.byURL, at, v)
}

func addFirst[K comparable](values map[K]*Value, key K, v *Value) {
	if values[key] == nil {
		values[key] = v
	}
}

var stringOrNonFinite = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|NaN|[+-]?Infinity`)

// parse reads JSON as Confluent's registry does. That turns NaN and the infinities, which Python
// writes, into strings, and ignores what follows the first value.
func (l *loader) parse(text string) *Value {
	err := checkJSON([]byte(text))
	if err == nil {
		return parseValue(&l.meter, text)
	}
	l.hold(textBytes(text))
	text = stringOrNonFinite.ReplaceAllStringFunc(text, func(literal string) string {
		if literal[0] == '"' {
			return literal
		}
		return `"` + strings.TrimPrefix(literal, "+") + `"`
	})
	var first json.RawMessage
	if json.NewDecoder(strings.NewReader(text)).Decode(&first) != nil || checkJSON(first) != nil {
		panic(abort{err})
	}
	l.flaw = cmp.Or(l.flaw, checkJSON([]byte(text)))
	return parseValue(&l.meter, string(first))
}

func idOf(v *Value) string { return cmp.Or(v.Get("$id").Text(), v.Get("id").Text()) }

// index records the resources and anchors of a subschema, or of a list of them.
func (l *loader) index(v *Value, r *resource) {
	r = l.identify(v, r)
	for _, item := range v.Items {
		l.index(item, r)
	}
	for _, m := range v.Members {
		switch m.Key {
		case "const", "enum", "default", "examples":
		case "properties", "patternProperties", "definitions", "$defs", "dependencies",
			"dependentSchemas":
			for _, named := range m.Value.Members {
				l.index(named.Value, r)
			}
		default:
			if _, known := keywords[m.Key]; known {
				l.index(m.Value, r)
			} else if len(m.Value.Members)+len(m.Value.Items) > 0 {
				l.deferred = append(l.deferred, m.Value)
			}
		}
	}
}

// identify records the names of v, and returns its resource.
func (l *loader) identify(v *Value, r *resource) *resource {
	d := l.dialectOf(v, r)
	name, fragment, _ := strings.Cut(d.idOf(v), "#")
	hidden := d.draft < 2019 && v.Get("$ref") != nil
	at := r.url
	if name != "" && !hidden {
		at = l.join(r.url, name)
	}
	if at != r.url || v.parent == nil {
		l.hold(resourceBytes)
		r = &resource{dialect: d, url: at, root: v, document: r.document}
		l.resources[v] = r
		addFirst(l.ids, scoped{r.document.root, at}, v)
		l.addURL(at, v)
	}
	dynamic := v.Get("$dynamicAnchor").Text()
	for _, anchor := range []string{unescape(fragment), v.Get("$anchor").Text(), dynamic} {
		if anchor != "" {
			l.hold(2 * entryBytes)
			addFirst(l.anchors, scoped{r.root, anchor}, v)
		}
	}
	if dynamic != "" && r.draft >= 2020 {
		l.extensible[r] = append(l.extensible[r], v)
	}
	return r
}

// resourceOf returns the innermost resource that contains v.
func (l *loader) resourceOf(v *Value) *resource {
	for l.resources[v] == nil {
		l.charge(1)
		v = v.parent
	}
	return l.resources[v]
}

// join returns the URL of a reference, without its fragment.
func (l *loader) join(base, reference string) string {
	l.charge(8 + (len(base)+len(reference))/8)
	reference, _, _ = strings.Cut(reference, "#")
	if reference == "" {
		return base
	}
	r, err := url.Parse(reference)
	if err != nil {
		return baseURL + url.QueryEscape(reference)
	}
	b, err := url.Parse(base)
	if err != nil || b.Opaque != "" {
		b, _ = url.Parse(rootURL) // it is valid
	}
	return b.ResolveReference(r).String()
}

// findResource returns the root of the resource with a name, or nil. The exact name of an import
// selects it, whatever the base. Otherwise the names are relative to the base, like the reference.
func (l *loader) findResource(from *resource, name string) *Value {
	if name == "" {
		return from.root
	}
	at := l.join(from.url, name)
	if v := cmp.Or(l.byName[name], l.ids[scoped{from.document.root, at}], l.byURL[at]); v != nil {
		return v
	}
	for _, d := range l.documents[1:] {
		if l.join(from.url, d.name) == at {
			l.addURL(at, d.root)
			return d.root
		}
	}
	return nil
}

// findFragment returns the target of a pointer or an anchor in a resource, or nil.
func (l *loader) findFragment(root *Value, fragment string) *Value {
	name := unescape(fragment)
	anchored := l.anchors[scoped{root, name}]
	if name != "" && name[0] != '/' {
		return anchored
	}
	if target := cmp.Or(root.at(name), anchored); target != nil {
		return target
	}
	// Confluent's registry reads + as a space, ignores a final slash, and finds definitions in $defs.
	name = strings.TrimRight(unescape(strings.ReplaceAll(fragment, "+", " ")), "/")
	if rest, inDefs := strings.CutPrefix(name, "/$defs/"); inDefs && root.at(name) == nil {
		return root.at("/definitions/" + rest)
	}
	return root.at(name)
}

// unescape decodes the fragment of a URL, unless that is malformed.
func unescape(fragment string) string {
	if plain, err := url.PathUnescape(fragment); err == nil {
		return plain
	}
	return fragment
}

func unresolved(at string) error {
	return fmt.Errorf("cannot resolve %.200q: files and URLs are never read; register that schema "+
		"and add a reference with this name", strings.TrimPrefix(at, baseURL))
}
