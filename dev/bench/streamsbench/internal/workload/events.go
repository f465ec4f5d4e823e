package workload

import (
	"encoding/binary"
	"io"
)

// bid is keyed by its auction.
type bid struct {
	auction, bidder, price int64
	extra                  string
}

// entity is a new person, keyed by ID, or a new auction, keyed by its seller.
type entity struct {
	id, category             int64 // a person's category is 0
	name, city, state, extra string
}

func (e entity) isPerson() bool { return e.category == 0 }

// hotItem is an auction and its number of bids in one window.
type hotItem struct{ auction, bids int64 }

// The codecs write integers big-endian, and strings after a length byte.
type (
	bidCodec     struct{}
	entityCodec  struct{}
	hotItemCodec struct{}
)

func (bidCodec) Append(dst []byte, b bid) ([]byte, error) {
	return appendTexts(appendNumbers(dst, b.auction, b.bidder, b.price), b.extra), nil
}

func (bidCodec) Decode(data []byte) (bid, error) {
	in := fieldReader{data: data}
	b := bid{in.number(), in.number(), in.number(), in.text()}
	return b, in.err
}

func (entityCodec) Append(dst []byte, e entity) ([]byte, error) {
	return appendTexts(appendNumbers(dst, e.id, e.category), e.name, e.city, e.state, e.extra), nil
}

func (entityCodec) Decode(data []byte) (entity, error) {
	in := fieldReader{data: data}
	e := entity{in.number(), in.number(), in.text(), in.text(), in.text(), in.text()}
	return e, in.err
}

func (hotItemCodec) Append(dst []byte, h hotItem) ([]byte, error) {
	return appendNumbers(dst, h.auction, h.bids), nil
}

func (hotItemCodec) Decode(data []byte) (hotItem, error) {
	in := fieldReader{data: data}
	h := hotItem{in.number(), in.number()}
	return h, in.err
}

func appendNumbers(dst []byte, numbers ...int64) []byte {
	for _, n := range numbers {
		dst = binary.BigEndian.AppendUint64(dst, uint64(n))
	}
	return dst
}

func appendTexts(dst []byte, texts ...string) []byte {
	for _, text := range texts {
		dst = append(append(dst, byte(len(text))), text...)
	}
	return dst
}

type fieldReader struct {
	data []byte
	err  error
}

func (r *fieldReader) number() int64 { return int64(binary.BigEndian.Uint64(r.take(8))) }
func (r *fieldReader) text() string  { return string(r.take(int(r.take(1)[0]))) }

func (r *fieldReader) take(n int) (field []byte) {
	if len(r.data) < n {
		r.err = io.ErrUnexpectedEOF
		return make([]byte, n)
	}
	field, r.data = r.data[:n], r.data[n:]
	return field
}
