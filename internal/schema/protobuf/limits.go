package protobuf

import (
	"errors"
	"fmt"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"odradek/internal/schema"
)

// The compiler cannot be interrupted, and some of its steps are quadratic. So its work is estimated
// beforehand, in units of roughly 10 ns.
const (
	workMax    = 200_000_000
	tokenWork  = 150 // to parse a token
	symbolWork = 20  // to index a symbol of an import
	lookupWork = 5   // to look for a name in one scope of one file

	nameBytesMax = 1024 // of a full name
)

func (c *compiler) spend(work int) error {
	if c.work += work; c.work > workMax {
		return errors.New("the schema and its imports are too large to compile; " +
			"remove the definitions and imports that its records do not need")
	}
	return nil
}

// checkText bounds the nesting and the number of tokens in source. It must recognize comments and
// strings as the parser does.
func (c *compiler) checkText(text string) error {
	depth, tokens := 0, 0
	for i := 0; i < len(text); i++ {
		switch b := text[i]; {
		case b <= ' ' || isWord(b) && i > 0 && isWord(text[i-1]):
			continue
		case strings.HasPrefix(text[i:], "//"):
			i = skipTo(text, i+2, "\n")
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
		tokens++
	}
	return c.spend(tokens * tokenWork)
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
	case *descriptorpb.FileDescriptorProto:
	case *descriptorpb.SourceCodeInfo:
		return nil
	case *descriptorpb.UninterpretedOption:
		if len(e.Name) > schema.NestingMax {
			return errSchemaNesting
		}
		lookups = len(e.Name) + strings.Count(e.GetAggregateValue(), "[")
	case interface{ GetName() string }:
		length, scopes = length+1+len(e.GetName()), scopes+1
		c.symbols++
		if f, ok := e.(*descriptorpb.FieldDescriptorProto); !ok || f.TypeName != nil || f.Extendee != nil {
			lookups = 1
		}
	}
	if length > nameBytesMax {
		return fmt.Errorf("a full name in the schema is longer than %d bytes", nameBytesMax)
	}
	err := c.spend(length + lookups*scopes*visible*lookupWork)
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case err != nil || f.Message() == nil:
		case f.IsList():
			n := v.List().Len()
			err = c.spend(n * n / 2)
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
