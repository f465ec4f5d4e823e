package integration

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"odradek/connect/data"
	"odradek/dev/testkit/suite"
	_ "odradek/dev/testkit/suite/fixedseed"
	"odradek/schema"
)

// topic is a few records of one schema, and how sinks read them.
type topic struct {
	name       string
	converter  string   // its class and settings
	transforms []string // likewise
	oracle

	// Another program registers versions, and writes payloads with the first. A source has values.
	format   schema.Type
	versions []string
	payloads [][]byte
	values   []data.Value

	meanings []object
	records  []record
}

type record struct {
	value []byte
	err   error // of the source's converter
}

func (t *topic) add(payload []byte, meaning any) {
	t.payloads = append(t.payloads, payload)
	t.meanings = append(t.meanings, meaning.(object))
}

func sourceProducer(converters ...string) func(*generator) topic {
	return func(g *generator) topic { return sourceTopic(g, oneOf(g, converters...)) }
}

var producers = map[string]func(*generator) topic{
	"avro":       func(g *generator) topic { return avroTopic(g, g.oneIn(2)) },
	"protobuf":   func(g *generator) topic { return protobufTopic(g, g.oneIn(2)) },
	"jsonschema": func(g *generator) topic { return jsonSchemaTopic(g, g.oneIn(3)) },

	"source-json":       sourceProducer("JsonConverter", "JsonConverter decimal.format=NUMERIC"),
	"source-schemaless": sourceProducer("JsonConverter schemas.enable=false decimal.format=NUMERIC"),
	"source-avro":       sourceProducer("AvroConverter"),
	"source-protobuf": sourceProducer("ProtobufConverter",
		"ProtobufConverter wrapper.for.nullables=true"),
	"source-jsonschema": sourceProducer("JsonSchemaConverter",
		"JsonSchemaConverter decimal.format=NUMERIC"),
	"source-scalar": scalarTopic,
}

// Two thirds of the topics have no extreme values, and all of their records must arrive.
//
//soak:random
func TestValuesArriveEqualOrFail(t *testing.T) {
	s := newFidelitySite(t)
	for _, name := range slices.Sorted(maps.Keys(producers)) {
		t.Run(name, func(t *testing.T) {
			suite.QuickChecks(t, 5)
			var total tally
			rapid.Check(t, func(r *rapid.T) {
				// Rapid prefers small numbers, so one alone would often repeat.
				seed := rapid.SliceOfN(rapid.Byte(), 32, 32).Draw(r, "seed")
				g := &generator{Rand: rand.New(rand.NewChaCha8([32]byte(seed)))}
				g.extreme = g.oneIn(3)
				topic := producers[name](g)
				topic.addTransform(g)
				if err := s.check(g, &topic, &total); err != nil {
					r.Fatal(err)
				}
			})
			t.Logf("%d deliveries arrived, and %d failed", total.arrived, total.failed)
		})
	}
}

type tally struct{ arrived, failed int }

// check sends a topic to every sink that can take it.
func (s *fidelitySite) check(g *generator, t *topic, total *tally) error {
	s.produce(t)
	deliveries := map[string]*delivery{
		"file":    s.toFile(t),
		"HTTP":    s.toHTTP(g, t),
		"S3 JSON": s.toS3(t, "JsonFormat", readLines),
	}
	raw := fieldsOf[string](t)
	if !t.schemaless {
		deliveries["S3 Parquet"] = s.toS3(t, "ParquetFormat", readParquet)
		raw = append(raw, fieldsOf[[]byte](t)...)
	}
	if raw != nil {
		deliveries["S3 bytes"] = s.toRawS3(t, oneOf(g, raw...))
	}
	if s.database != nil {
		deliveries["PostgreSQL"] = s.toPostgres(g, t)
	}
	for _, sink := range slices.Sorted(maps.Keys(deliveries)) {
		d := deliveries[sink]
		total.arrived += len(d.accepted)
		total.failed += len(d.errors)
		if err := d.verify(t.oracle, g.extreme); err != nil {
			return fmt.Errorf("%s: %w\nconverter %s, transforms %q\nschemas %s",
				sink, err, t.converter, t.transforms, t.versions)
		}
	}
	return nil
}

func (d *delivery) verify(o oracle, mayFail bool) error {
	if len(d.errors) > 0 && !mayFail {
		return fmt.Errorf("an ordinary record failed: %w", d.errors[0])
	}
	if len(d.rows) != len(d.accepted) {
		return fmt.Errorf("%d records were accepted, but %d arrived", len(d.accepted), len(d.rows))
	}
	for i, row := range d.rows {
		if o.flattened {
			row = unflatten(row.(object))
		}
		if err := o.compare(d.accepted[i], row); err != nil {
			return fmt.Errorf("row %d: %w", i, err)
		}
	}
	return nil
}
