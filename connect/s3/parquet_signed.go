package s3

import (
	"bytes"
	"slices"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"
)

// signedType is a byte array that is ordered as a two's-complement integer. The Parquet library
// orders decimals as unsigned bytes, so it would write wrong minimum and maximum statistics, and
// readers that trust them would skip matching rows.
type signedType struct{ parquet.Type }

func (signedType) Compare(a, b parquet.Value) int {
	x, y := sortable(a.ByteArray()), sortable(b.ByteArray())
	return bytes.Compare(x[:], y[:])
}

// sortable sign-extends a decimal and flips its sign bit, so that byte order equals numeric order.
func sortable(unscaled []byte) (key [maxDecimalBytes]byte) {
	padding := len(key) - len(unscaled)
	for i := range padding {
		key[i] = byte(int8(unscaled[0]) >> 7)
	}
	copy(key[padding:], unscaled)
	key[0] ^= 0x80
	return key
}

func (t signedType) NewColumnBuffer(column, capacity int) parquet.ColumnBuffer {
	return signedBuffer{t.Type.NewColumnBuffer(column, capacity)}
}

func (t signedType) NewColumnIndexer(int) parquet.ColumnIndexer {
	return unorderedIndexer{t.Type.NewColumnIndexer(maxDecimalBytes)}
}

type signedBuffer struct{ parquet.ColumnBuffer }

func (b signedBuffer) Page() parquet.Page { return signedPage{b.ColumnBuffer.Page()} }

type signedPage struct{ parquet.Page }

func (p signedPage) Bounds() (low, high parquet.Value, ok bool) {
	values := make([]parquet.Value, p.NumValues())
	if len(values) == 0 {
		return low, high, false
	}
	n, _ := p.Values().ReadValues(values) // from memory: the only error is io.EOF
	compare := signedType{}.Compare
	return slices.MinFunc(values[:n], compare), slices.MaxFunc(values[:n], compare), true
}

type unorderedIndexer struct{ parquet.ColumnIndexer }

func (i unorderedIndexer) ColumnIndex() format.ColumnIndex {
	index := i.ColumnIndexer.ColumnIndex()
	index.BoundaryOrder = format.Unordered
	return index
}
