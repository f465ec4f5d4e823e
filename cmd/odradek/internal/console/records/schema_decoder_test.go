package records

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/console/web"
)

func TestSearchIsInvalidOnceDecodingHasUsedItsTime(t *testing.T) {
	s := &selection{search: newTextSearch("id"),
		schemas: &schemaDecoder{ctx: t.Context(), registry: &web.RegistryConnection{}}}
	if !s.match(&kgo.Record{Value: []byte("id")}) || s.schemas.blocked != nil {
		t.Errorf("plain text needs no time, but got %v", s.schemas.blocked)
	}
	if s.match(&kgo.Record{Value: []byte{0, 0, 0, 0, 1, 14}}); s.schemas.blocked == nil {
		t.Error("the record was silently skipped")
	}
}
