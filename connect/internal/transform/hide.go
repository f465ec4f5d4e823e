package transform

import (
	"encoding/json"
	"slices"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/exact"
)

var optionalFields = connect.Setting{Name: "optional.fields", Type: connect.List,
	Doc: "The fields to hide that a record may lack. A record that lacks any other stops its " +
		"topic or table, whatever errors.tolerance is."}

// hider describes what a configured transform hides.
type hider struct {
	// named are the fields that it hides by name.
	named []string
	// allowed, if set, are the only fields that it keeps.
	allowed []string
}

// hidingClass is operandClass for a transform that hides fields. See also Requirement.
func hidingClass(name, operand string, settings []connect.Setting, build valueBuilder,
	describe func(connect.Config) hider,
) Class {
	class := operandClass(name, operand, append(slices.Clip(settings), optionalFields), build)
	return Class{name, class.Settings, func(c connect.Config) (Func, error) {
		apply, err := class.New(c)
		h := describe(c)
		if operand != exact.Key || (h.named == nil && h.allowed == nil) {
			return apply, err
		}
		return func(r *connect.Record, offset int64) (bool, error) {
			keep, err := apply(r, offset)
			if err == nil {
				h.hideInKeyHeaders(r)
			}
			return keep, err
		}, err
	}}
}

func maskHider(c connect.Config) hider { return hider{named: c.List("fields")} }

func replaceHider(c connect.Config) hider {
	return hider{named: c.List("exclude"), allowed: c.List("include")}
}

// hides reports whether a field that has one of the names is masked or removed.
func (h hider) hides(names []string) bool {
	omitted := h.allowed != nil && !overlap(h.allowed, names)
	return omitted || overlap(h.named, names)
}

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(name string) bool { return slices.Contains(b, name) })
}

func isKeyHeader(h connect.Header) bool { return h.Key == exact.OldKey || h.Key == exact.NewKey }

// hideInKeyHeaders hides in the other key of a key change what the record's key no longer shows.
func (h hider) hideInKeyHeaders(r *connect.Record) {
	for i, header := range r.Headers {
		if isKeyHeader(header) {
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

// keyMembers returns the fields of a JSON key, or nil if it has none.
func keyMembers(text []byte) (members map[string]json.RawMessage) {
	if json.Unmarshal(text, &members) != nil {
		return nil
	}
	if members["schema"] != nil && members["payload"] != nil { // as JsonConverter writes headers
		return keyMembers(members["payload"])
	}
	return members
}

// hideInKey returns a JSON key with only the fields of like, and with its values for masked ones.
func (h hider) hideInKey(text []byte, like data.Value) []byte {
	members := keyMembers(text)
	if members == nil {
		return nil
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
