package convert

import (
	"testing"

	"odradek/connect"
	"odradek/connect/data"
)

func TestFixedSizeConverters(t *testing.T) {
	for _, c := range []struct {
		class Class
		value any
		raw   string
	}{
		{fixedClass[int16](""), int16(-2), "\xff\xfe"},
		{fixedClass[int64](""), int64(258), "\x00\x00\x00\x00\x00\x00\x01\x02"},
		{fixedClass[float32](""), float32(1), "\x3f\x80\x00\x00"},
		{fixedClass[bool](""), true, "\x01"},
	} {
		converter, _ := c.class.New(connect.Config{})
		if raw, err := converter.Append([]byte{}, data.Value{Data: c.value}); string(raw) != c.raw {
			t.Errorf("%v encodes as %x, %v", c.value, raw, err)
		}
		if v, err := converter.Decode([]byte(c.raw)); v.Data != c.value {
			t.Errorf("%x decodes as %v, %v", c.raw, v.Data, err)
		}
		_, tooLong := converter.Decode([]byte(c.raw + "x"))
		_, wrongType := converter.Append([]byte{}, data.Value{Data: int32(1)})
		if tooLong == nil || wrongType == nil {
			t.Errorf("%T: got errors %v and %v", c.value, tooLong, wrongType)
		}
	}
}
