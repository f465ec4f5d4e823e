package integration

import (
	"bytes"
	"math"
	"math/big"
	"math/rand/v2"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/schema"
)

func TestRareAvroValuesArrive(t *testing.T) {
	const late = math.MaxInt64 / 1000 * 1000 // in 2262, and above Debezium's infinity
	topic := topic{converter: "AvroConverter", format: schema.Avro, versions: []string{
		`{"type":"record","name":"R","fields":[
		{"name":"late","type":{"type":"long","logicalType":"timestamp-nanos"}},
		{"name":"padded","type":{"type":"fixed","name":"F","size":20,"logicalType":"decimal",
			"precision":9}}]}`}}
	topic.add(append(zigzag[int64](late), bytes.Repeat([]byte{0xff}, 20)...),
		object{"late": moment{"instant", big.NewInt(late), time.Nanosecond}, "padded": whole(-1)})
	g := &generator{Rand: rand.New(rand.NewPCG(1, 1))}
	suite.NoError(t, newFidelitySite(t).check(g, &topic, new(tally)))
}

func TestInvalidTextIsNotReplaced(t *testing.T) {
	topic := topic{converter: "StringConverter", transforms: []string{"HoistField$Value field=v"}}
	topic.add([]byte("caf\xe9"), object{"v": "caf\xe9"})
	g := &generator{Rand: rand.New(rand.NewPCG(1, 1)), extreme: true}
	var total tally
	suite.NoError(t, newFidelitySite(t).check(g, &topic, &total))
	if total.arrived != 1 {
		t.Errorf("%d sinks accepted the text, but only ByteArrayFormat can hold it", total.arrived)
	}
}
