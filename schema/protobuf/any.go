package protobuf

import (
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

const anyName = "google.protobuf.Any"

// wrap checks the content of each Any in m, and puts content of an unknown type in a BytesValue.
func (d *decoder) wrap(m proto.Message, depth int) error {
	return rewriteAny(m, func(url string, value []byte, below int) ([]byte, error) {
		t := d.content(url)
		if t == nil {
			return deterministic.Marshal(wrapperspb.Bytes(value))
		}
		content, err := d.decode(t.Descriptor(), value, depth+below)
		if err != nil {
			return nil, err
		}
		return deterministic.Marshal(content)
	})
}

// unwrap is the inverse of wrap.
func (t *types) unwrap(m proto.Message) error {
	return rewriteAny(m, func(url string, value []byte, _ int) ([]byte, error) {
		found, _ := t.FindMessageByURL(url)
		content := found.New().Interface()
		err := proto.UnmarshalOptions{Resolver: t, AllowPartial: true}.Unmarshal(value, content)
		if err != nil {
			return nil, plain(err)
		}
		if t.content(url) == nil {
			return content.(*wrapperspb.BytesValue).Value, nil
		}
		if err := t.unwrap(content); err != nil {
			return nil, err
		}
		return t.marshal(nil, content)
	})
}

// rewriteAny replaces the content of each Any in m. It passes the depth of the Any, from 1.
func rewriteAny(
	m proto.Message, f func(url string, value []byte, depth int) ([]byte, error),
) error {
	return walk(m, func(m protoreflect.Message, path protopath.Path) error {
		if m.Descriptor().FullName() != anyName {
			return nil
		}
		url, value := m.Descriptor().Fields().ByNumber(1), m.Descriptor().Fields().ByNumber(2)
		replacement, err := f(m.Get(url).String(), m.Get(value).Bytes(), len(path))
		if err == nil {
			m.Set(value, protoreflect.ValueOfBytes(replacement))
		}
		return err
	})
}

// walk visits m and the messages in it in a fixed order. It does not look into an Any.
func walk(m proto.Message, visit func(protoreflect.Message, protopath.Path) error) error {
	o := protorange.Options{Stable: true, Resolver: noTypes}
	return o.Range(m.ProtoReflect(), func(v protopath.Values) error {
		if m, ok := v.Index(-1).Value.Interface().(protoreflect.Message); ok {
			return visit(m, v.Path)
		}
		return nil
	}, nil)
}
