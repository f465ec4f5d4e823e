package produce

import (
	"fmt"
	"testing"

	"odradek/internal/schema"
	"odradek/internal/schema/protobuf"
	"odradek/internal/testing/suite"
)

func TestFieldOrder(t *testing.T) {
	parsed := suite.Must(protobuf.Parse(schema.Source{
		Text: `syntax = "proto3"; message Key { oneof who { int64 user = 1; } string tenant = 3; }`}))
	const both = `{"user":7,"tenant":"a"}`
	for _, c := range []struct {
		order          fieldOrder
		document, want string
	}{
		{fieldOrder{unchosen: true}, both, "08071a0161 true"},
		{fieldOrder{unchosen: true}, `{"user":7}`, "0807 false"},
		{fieldOrder{}, both, "08071a0161 false"},
		{fieldOrder{oneofsLast: true}, both, "1a01610807 false"},
	} {
		key := suite.Must(c.order.encode(nil, suite.Must(parsed.Message("")), []byte(c.document)))
		if got := fmt.Sprintf("%x %v", key, c.order.matters); got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}
