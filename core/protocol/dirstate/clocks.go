package dirstate

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/protocol/wiretag"
)

// WrongClocks lists the voters that have the condition ClockDisagrees. The quorum leader sends it
// in DescribeQuorum responses, because clients cannot reach a dedicated controller.
type WrongClocks []int32

// Write adds the list to the tagged fields of a partition, unless it is empty.
func (w WrongClocks) Write(tags *kmsg.Tags) {
	var field []byte
	for _, id := range w {
		field = binary.BigEndian.AppendUint32(field, uint32(id))
	}
	if field != nil {
		tags.Set(wiretag.WrongClocks, field)
	}
}

// ReadWrongClocks returns the list in the tagged fields of a partition.
func ReadWrongClocks(tags *kmsg.Tags) (w WrongClocks) {
	field, _ := wiretag.Read(tags, wiretag.WrongClocks)
	for ; len(field) >= 4; field = field[4:] {
		w = append(w, int32(binary.BigEndian.Uint32(field)))
	}
	return w
}
