package protobuf

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
)

// nameResolver qualifies the names in a file. Unlike protoc, it sees indirect imports and all
// built-in files, and it keeps searching outwards if a scope has only the first part of a name.
type nameResolver struct {
	*repairer
	own        map[string]bool // the file's messages and enums
	extensions map[string]bool
}

// resolveNames removes the options, extensions and methods that refer to unknown names.
func (r *repairer) resolveNames() (err error) {
	p := r.proto
	n := nameResolver{r, map[string]bool{}, map[string]bool{}}
	n.declare(p.GetPackage(), p.EnumType)
	eachMessage(p, func(name string, m *descriptorpb.DescriptorProto) {
		n.own[name] = true
		n.declare(name, m.EnumType)
	})
	p.Extension = n.resolveExtensions(p.GetPackage(), p.Extension)
	eachMessage(p, func(name string, m *descriptorpb.DescriptorProto) {
		m.Extension = n.resolveExtensions(name, m.Extension)
		for _, f := range m.Field {
			if !n.resolve(name, f.TypeName) {
				err = errAmbiguous
			}
		}
	})
	if err != nil {
		return err
	}
	for _, s := range p.Service {
		s.Method = slices.DeleteFunc(s.Method, func(m *descriptorpb.MethodDescriptorProto) bool {
			return !n.resolve(p.GetPackage(), m.InputType) || !n.resolve(p.GetPackage(), m.OutputType)
		})
	}
	return walk(p, n.resolveOptions)
}

func (n nameResolver) declare(scope string, enums []*descriptorpb.EnumDescriptorProto) {
	for _, e := range enums {
		n.own[join(scope, e.GetName())] = true
	}
}

func (n nameResolver) resolveExtensions(
	scope string, list []*descriptorpb.FieldDescriptorProto,
) (kept []*descriptorpb.FieldDescriptorProto) {
	for _, x := range list {
		name := join(scope, x.GetName())
		if !n.extensions[name] && n.resolve(scope, x.Extendee) && n.resolve(scope, x.TypeName) {
			n.extensions[name] = true
			kept = append(kept, x)
		}
	}
	return kept
}

// resolve replaces the name of a type, which can be nil, and reports whether the type exists.
func (n nameResolver) resolve(scope string, name *string) bool {
	if name == nil {
		return true
	}
	for _, full := range candidates(scope, *name) {
		if path := builtinWith(full); path != "" && !n.own[full] && n.types.find(full) == nil {
			_, _ = n.load(path) // if it fails, the type stays unknown
		}
		for _, place := range places(full) {
			if n.own[place] || n.use(n.types.findType(place)) {
				*name = "." + place
				return true
			}
		}
	}
	return false
}

// use imports the file of d, and returns false if d is nil.
func (n nameResolver) use(d protoreflect.Descriptor) bool {
	if d != nil && !slices.Contains(n.proto.Dependency, d.ParentFile().Path()) {
		n.proto.Dependency = append(n.proto.Dependency, d.ParentFile().Path())
	}
	return d != nil
}

// resolveOptions visits a part of the descriptor.
func (n nameResolver) resolveOptions(m protoreflect.Message, _ protopath.Path) error {
	field := m.Descriptor().Fields().ByName("uninterpreted_option")
	if field == nil {
		return nil
	}
	all := m.Get(field).List()
	kept := m.NewField(field)
	for i := range all.Len() {
		o := all.Get(i).Message().Interface().(*descriptorpb.UninterpretedOption)
		if slices.ContainsFunc(o.Name, n.isUnknown) {
			n.noteDropped(o.Name[0].GetNamePart())
		} else {
			kept.List().Append(all.Get(i))
		}
	}
	m.Set(field, kept)
	return nil
}

// isUnknown qualifies a part of an option's name if it is a known extension.
func (n nameResolver) isUnknown(part *descriptorpb.UninterpretedOption_NamePart) bool {
	if !part.GetIsExtension() {
		// These would change the encoding, which they do not for Wire.
		return slices.Contains([]string{"features", "map_entry", "message_set_wire_format"},
			part.GetNamePart())
	}
	for _, full := range candidates(n.proto.GetPackage(), part.GetNamePart()) {
		x, ok := n.types.find(full).(protoreflect.FieldDescriptor)
		if n.extensions[full] || (ok && x.IsExtension() && n.use(x)) {
			part.NamePart = new("." + full)
			return false
		}
	}
	return true
}

// candidates returns the full names that a name can mean in a scope, innermost first.
func candidates(scope, name string) (all []string) {
	if full, ok := strings.CutPrefix(name, "."); ok {
		return []string{full}
	}
	for s := protoreflect.FullName(scope); s != ""; s = s.Parent() {
		all = append(all, join(string(s), name))
	}
	return append(all, name)
}

// places returns the declared name of a type, and the one that repairEnums may have given it.
func places(full string) []string {
	return []string{full, join(full+enumScopeSuffix, string(protoreflect.FullName(full).Name()))}
}

// qualify returns the declared full name of a field's type, or the name itself if it is a scalar.
func (t *types) qualify(scope, name string) string {
	if slices.Contains(mapKeys, name) || name == "bytes" || name == "float" || name == "double" {
		return name
	}
	for _, full := range candidates(strings.TrimPrefix(scope, "."), name) {
		for _, place := range places(full) {
			if t.findType(place) != nil {
				return "." + full
			}
		}
	}
	return name
}
