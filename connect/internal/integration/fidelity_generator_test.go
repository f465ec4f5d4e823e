package integration

import (
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
	"time"
)

const (
	depthMax        = 3
	recordsPerTopic = 4
)

// generator draws the scalars that all producers share.
type generator struct {
	*rand.Rand
	// extreme allows values and schemas that a converter, a transform or a sink may reject.
	extreme bool
	names   int
}

func oneOf[T any](g *generator, choices ...T) T { return choices[g.IntN(len(choices))] }

func (g *generator) oneIn(n int) bool { return g.IntN(n) == 0 }

func (g *generator) dares() bool { return g.extreme && g.oneIn(4) }

func (g *generator) typeName() string {
	g.names++
	return fmt.Sprint("T", g.names)
}

func (g *generator) some(choices []string, n int) []string {
	choices = slices.Clone(choices)
	g.Shuffle(len(choices), func(i, j int) { choices[i], choices[j] = choices[j], choices[i] })
	return choices[:n]
}

func (g *generator) fieldNames(odd bool) []string {
	names := []string{"id", "Name", "key", "value", "scale", "op", "select", "a_b", "payload", "list"}
	if odd {
		names = append(names, "name", "a.b", "a b", `q"\`, "größe", "1st", "$ref", "😀", "a/~")
	}
	return g.some(names, 1+g.IntN(4))
}

var texts = []string{"", " ", "plain", "null", "NULL", "007", "1.50", "true", "NaN", `"quoted"`,
	`{"a":1}`, "[1]", "{a,b}", `\x00\N`, "a\r\n\tb ", "é\u2028😀\ufffd", "'", "AQ==", "2026-07-01"}

func (g *generator) text() string {
	if g.dares() {
		return "a\x00b"
	}
	return oneOf(g, texts...)
}

// rawText is for the formats that can carry invalid UTF-8.
func (g *generator) rawText() string {
	if g.dares() && g.oneIn(2) {
		return "caf\xe9"
	}
	return g.text()
}

func (g *generator) keys() []string { return g.some(texts, g.IntN(3)) }

func (g *generator) bytes(size int) []byte {
	raw := make([]byte, size)
	for i := range raw {
		raw[i] = oneOf(g, 0, 0xff, 0x80, '\\', '\n', byte(g.Uint32()))
	}
	return raw
}

func (g *generator) integer(bits int) int64 {
	n := oneOf(g, 0, -1, math.MinInt64, math.MaxInt64, 1<<53+1, int64(g.Uint64())>>g.IntN(64))
	return n >> (64 - bits)
}

func (g *generator) finite() float64 {
	return oneOf(g, 0, math.Copysign(0, -1), 0.1, 1, 1e21, 1<<63, -math.MaxFloat64,
		math.SmallestNonzeroFloat64, g.NormFloat64(), math.Ldexp(g.Float64(), g.IntN(200)-100))
}

func (g *generator) float() float64 {
	if g.dares() {
		return oneOf(g, math.NaN(), math.Inf(1), math.Inf(-1))
	}
	return g.finite()
}

func (g *generator) float32() float32 {
	if g.dares() {
		return float32(g.float())
	}
	return oneOf(g, 0, 0.1, 1<<24, math.MaxFloat32, math.SmallestNonzeroFloat32, -g.Float32())
}

func (g *generator) uuid() string {
	return fmt.Sprintf("%x-%x-%x-%x-%x", g.bytes(4), g.bytes(2), g.bytes(2), g.bytes(2), g.bytes(6))
}

// decimalType returns a size in bytes, and a precision that holds each value of that size.
func (g *generator) decimalType() (size, precision, scale int) {
	size = oneOf(g, 1, 4, 8, 9, 15, 24)
	precision = size*5/2 + 1
	return size, precision, g.IntN(precision + 1)
}

// timeType is a type that counts time, with its name in some format.
type timeType struct {
	name, kind string
	unit       time.Duration
	bits       int
}

// moment avoids the largest counts, which Debezium's format defines as infinity.
func (g *generator) moment(t timeType) (int64, moment) {
	const century = 36525 * day
	since := oneOf(g, 0, -time.Microsecond, time.Duration(g.Int64N(int64(2*century)))-century)
	if t.kind == "clock" {
		since = oneOf(g, since.Abs()%day, day-time.Microsecond)
	}
	n := int64(since.Truncate(time.Microsecond) / t.unit)
	if g.dares() {
		n = oneOf(g, g.integer(t.bits)/1000*1000, n+1, -n, int64(day/t.unit))
	}
	return n, moment{t.kind, big.NewInt(n), t.unit}
}
