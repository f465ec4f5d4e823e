package formats

import (
	"fmt"

	"odradek/schema"
	"odradek/schema/avro"
	"odradek/schema/jsonschema"
	"odradek/schema/protobuf"
)

// parsing bounds the concurrent parses of a process. Each can take schema.ParsedBytesMax, which the
// size of its text does not predict.
var parsing = make(chan struct{}, 2)

// Parse parses and validates a schema.
func Parse(source schema.Source) (schema.Schema, error) {
	if len(source.Text) > schema.TextBytesMax {
		return nil, fmt.Errorf("the schema has %d bytes; the limit is %d",
			len(source.Text), schema.TextBytesMax)
	}
	parsing <- struct{}{}
	defer func() { <-parsing }()
	switch source.Type {
	case schema.Avro:
		return general(avro.Parse(source))
	case schema.Protobuf:
		return general(protobuf.Parse(source))
	case schema.JSON:
		return general(jsonschema.Parse(source))
	}
	return nil, fmt.Errorf("unknown schema type %.40q; use AVRO, PROTOBUF or JSON", source.Type)
}

func general[S schema.Schema](s S, err error) (schema.Schema, error) {
	if err != nil {
		return nil, err
	}
	return s, nil
}
