package s3

import (
	"testing"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/exact"
	"odradek/dev/testkit/suite"
)

func TestTruncateNeedsNoKeyAndNoFields(t *testing.T) {
	schema := optionalStruct(optionalField("__op", data.TypeString, ""))
	truncate := func(r *connect.SinkRecord) {
		r.Value = data.Value{Schema: schema, Data: row(schema, "t")}
		r.Headers = []connect.Header{{Key: exact.Truncate}}
	}
	for _, settings := range []string{
		"format.class=ParquetFormat store.kafka.keys=true keys.format.class=ParquetFormat",
		"store.kafka.keys=true keys.format.class=ByteArrayFormat",
		"partitioner.class=FieldPartitioner partition.field.name=country",
		"partitioner.class=DailyPartitioner timestamp.extractor=RecordField timestamp.field=created",
	} {
		s := newFixture(t).open(settings)
		suite.NoError(t, s.consume(0, 1, truncate), s.checkpoint(true))
	}
}
