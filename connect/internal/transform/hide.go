package transform

import (
	"encoding/json"
	"fmt"
	"slices"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/exact"
)

var optionalFields = connect.Setting{Name: "optional.fields", Type: connect.List,
	Doc: "The fields to hide that a record may lack."}

// hider describes what a configured transform hides.
type hider struct {
	// named are the fields that it hides by name.
	named []string
	// allowList reports that it removes every field that it does not know.
	allowList bool
}

// hidingClass is operandClass for a transform that hides fields. It rejects a record that lacks
// one, which after a typo or a rename has the data under another name.
func hidingClass(name, operand string, settings []connect.Setting, build valueBuilder,
	describe func(connect.Config) hider,
) Class {
	class := operandClass(name, operand, append(slices.Clip(settings), optionalFields), build)
	return Class{name, class.Settings, func(c connect.Config) (Func, error) {
		apply, err := class.New(c)
		h := describe(c)
		if h.named == nil && !h.allowList {
			return apply, err
		}
		required := slices.DeleteFunc(slices.Clone(h.named), func(field string) bool {
			return h.allowList || slices.Contains(c.List(optionalFields.Name), field)
		})
		return func(r *connect.Record, offset int64) (bool, error) {
			if err := requireFields(r, operand, required); err != nil {
				return false, err
			}
			keep, err := apply(r, offset)
			if err == nil && operand == exact.Key {
				h.hideInKeyHeaders(r)
			}
			return keep, err
		}, err
	}}
}

func maskHider(c connect.Config) hider { return hider{named: c.List("fields")} }

func replaceHider(c connect.Config) hider {
	return hider{named: c.List("exclude"), allowList: c.List("include") != nil}
}

// requireFields returns an error that errors.tolerance does not skip: that would drop every record,
// or copy it in clear to a dead-letter topic.
func requireFields(r *connect.Record, operand string, fields []string) error {
	v := r.Value
	if operand == exact.Key {
		v = r.Key
	}
	for _, name := range fields {
		if _, found := v.Field(name); found || v.Data == nil {
			continue
		}
		if err := requireObject(v); err != nil {
			return err
		}
		notes, _ := exact.Read(r.Headers) // an unreadable header explains no absence
		if slices.Contains(notes.Unchanged(v, operand), name) {
			continue
		}
		return fmt.Errorf("%w: the %s has no top-level field %q to hide, and may have its data under "+
			"another name; correct the name, select the records with a predicate, or list the field in %s",
			convert.ErrSchema, operand, name, optionalFields.Name)
	}
	return nil
}

// hideInKeyHeaders hides in the other key of a key change what the record's key no longer shows.
func (h hider) hideInKeyHeaders(r *connect.Record) {
	for i, header := range r.Headers {
		if header.Key == exact.OldKey || header.Key == exact.NewKey {
			r.Headers = slices.Clone(r.Headers)
			r.Headers[i].Value = h.hideInKey(header.Value, r.Key)
		}
	}
	for _, root := range []string{exact.OldKey, exact.NewKey} {
		followNotes(r, root, func(n exact.Note) []string {
			name := n.Path[len(n.Path)-1]
			if _, kept := r.Key.Field(name); !kept || slices.Contains(h.named, name) {
				return nil
			}
			return n.Path
		})
	}
}

// hideInKey returns a JSON key with only the fields of like, and with its values for masked ones.
func (h hider) hideInKey(text []byte, like data.Value) []byte {
	var members map[string]json.RawMessage
	if json.Unmarshal(text, &members) != nil {
		return nil
	}
	if members["schema"] != nil && members["payload"] != nil { // as JsonConverter writes headers
		return h.hideInKey(members["payload"], like)
	}
	for name := range members {
		field, kept := like.Field(name)
		if !kept {
			delete(members, name)
		} else if slices.Contains(h.named, name) {
			members[name], _ = data.AppendJSON(nil, field) // the key's converter reports a bad value
		}
	}
	text, _ = json.Marshal(members) // nil after a bad value
	return text
}
