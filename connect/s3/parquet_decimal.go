package s3

import (
	"bytes"
	"fmt"
	"strconv"

	"github.com/parquet-go/parquet-go"

	"odradek/connect/data"
)

// The size of the largest decimal that common readers support.
const maxPrecision, maxDecimalBytes = 38, 16

// decimalColumn is a decimal column. If readers would not support its precision or scale, it is
// written as text.
type decimalColumn struct {
	scale, precision int
	text             bool
}

// newDecimalColumn returns nil unless s is a decimal.
func newDecimalColumn(s *data.Schema) *decimalColumn {
	scale, ok := s.Scale()
	if !ok {
		return nil
	}
	precision, err := strconv.Atoi(s.Parameter("connect.decimal.precision"))
	if err != nil || precision < 1 {
		precision = maxPrecision
	}
	return &decimalColumn{scale, precision, scale < 0 || scale > precision || precision > maxPrecision}
}

func (d *decimalColumn) column() parquet.Node {
	if d.text {
		return parquet.String()
	}
	return parquet.Decimal(d.scale, d.precision, signedType{parquet.ByteArrayType})
}

func (d *decimalColumn) encode(unscaled []byte) ([]byte, error) {
	if d.text {
		return data.AppendDecimal(nil, unscaled, d.scale), nil
	}
	for len(unscaled) > maxDecimalBytes && int8(unscaled[0]) == int8(unscaled[1])>>7 {
		unscaled = unscaled[1:] // Avro pads a fixed with its sign
	}
	var buffer [maxPrecision + 2]byte
	if len(unscaled) == 0 || len(unscaled) > maxDecimalBytes ||
		len(bytes.TrimLeft(data.AppendDecimal(buffer[:0], unscaled, 0), "-")) > d.precision {
		return nil, fmt.Errorf("the decimal must have 1 to %d digits; Cast it to a string", d.precision)
	}
	return unscaled, nil
}
