package protobuf

import (
	"errors"
	"fmt"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"odradek/schema"
)

// The compiler cannot be interrupted, and some of its steps are quadratic. So its work is estimated
// beforehand, in units of roughly 10 ns.
const (
	workMax    = 200_000_000
	tokenWork  = 150 // to parse a token
	symbolWork = 20  // to index a symbol of an import
	lookupWork = 5   // to look for a name in one scope of one file, after searching for that file

	columnsPerWork = 20 // the parser finds a token's column by counting from the start of its line

	nameBytesMax = 1024 // of a full name
)

var errTooLarge = errors.New("the schema and its imports are too large to compile; " +
	"remove unused definitions and imports, and break very long lines")

func (c *compiler) spend(work int) error {
	if c.work += work; c.work > workMax {
		return errTooLarge
	}
	return nil
}

// checkText bounds the nesting of source and the work to parse it. It must recognize comments and
// strings as the parser does.
func (c *compiler) checkText(text string) error {
	depth, work, lineStart := 0, 0, 0
	for i := 0; i < len(text); i++ {
		switch b := text[i]; {
		case b == '\n':
			lineStart = i
			continue
		case b <= ' ' || isWord(b) && i > 0 && isWord(text[i-1]):
			continue
		case strings.HasPrefix(text[i:], "//"):
			i = skipTo(text, i+2, "\n")
			lineStart = i
		case strings.HasPrefix(text[i:], "/*"):
			i = skipTo(text, i+2, "*/")
		case b == '"' || b == '\'':
			for i++; i < len(text) && text[i] != b && text[i] != '\n'; i++ {
				if text[i] == '\\' {
					i++
				}
			}
		case b == '{' || b == '[' || b == '<':
			if depth++; depth > schema.NestingMax {
				return errSchemaNesting
			}
		case b == '}' || b == ']' || b == '>':
			depth = max(depth-1, 0)
		}
		work += tokenWork + (i-lineStart)/columnsPerWork
	}
	return c.spend(work)
}

var errSchemaNesting = fmt.Errorf("the schema is nested more than %d deep", schema.NestingMax)

func isWord(b byte) bool { return b == '_' || '0' <= b && b <= '9' || 'a' <= b|32 && b|32 <= 'z' }

// skipTo returns the index of the last byte of the next end, or the length of the text.
func skipTo(text string, from int, end string) int {
	if n := strings.Index(text[from:], end); n >= 0 {
		return from + n + len(end) - 1
	}
	return len(text)
}

// checkSize bounds the names in a file and the work to resolve them in the visible files.
func (c *compiler) checkSize(p *descriptorpb.FileDescriptorProto, visible int) error {
	return c.checkElement(p.ProtoReflect(), len(p.GetPackage()),
		strings.Count(p.GetPackage(), ".")+2, visible)
}

// checkElement checks any part of a descriptor, given the length and depth of its scope's name.
func (c *compiler) checkElement(m protoreflect.Message, length, scopes, visible int) error {
	lookups := 0
	switch e := m.Interface().(type) {
	case *descriptorpb.SourceCodeInfo:
		return nil
	case *descriptorpb.MethodDescriptorProto:
		lookups = 2
	case *descriptorpb.FieldDescriptorProto:
		if e.TypeName != nil || e.Extendee != nil {
			lookups = 1
		}
	case *descriptorpb.UninterpretedOption:
		if len(e.Name) > schema.NestingMax {
			return errSchemaNesting
		}
		lookups = len(e.Name) + strings.Count(e.GetAggregateValue(), "[")
	}
	_, isFile := m.Interface().(*descriptorpb.FileDescriptorProto)
	if named, ok := m.Interface().(interface{ GetName() string }); ok && !isFile {
		length, scopes = length+1+len(named.GetName()), scopes+1
		c.symbols++
	}
	if length > nameBytesMax {
		return fmt.Errorf("a full name in the schema is longer than %d bytes", nameBytesMax)
	}
	err := c.spend(length + lookups*scopes*visible*(lookupWork+visible/2))
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case err != nil || f.Message() == nil:
		case f.IsList():
			n := v.List().Len()
			err = c.spend(n * n)
			for i := 0; i < n && err == nil; i++ {
				err = c.checkElement(v.List().Get(i).Message(), length, scopes, visible)
			}
		default:
			err = c.checkElement(v.Message(), length, scopes, visible)
		}
		return err == nil
	})
	return err
}
