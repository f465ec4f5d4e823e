package record

import (
	"encoding/hex"
	"errors"
	"reflect"
	"strings"
	"testing"

	"odradek/core/coordinator"
	"odradek/core/kafka"
)

var testKey = Key{"a:b", kafka.TopicPartition{Topic: kafka.TopicID{15: 1}, Partition: 2}}

const encodedKey = " 0003 613a62 00000000000000000000000000000001 00000002"

var examples = []struct {
	record     coordinator.Record
	key, value string
}{
	{&Snapshot{Key: testKey}, "0000" + encodedKey, ""},
	{&Snapshot{testKey, &State{Progress{1, 3, 4, UnknownCount, nil}, 2, 5, 6}}, "0000" + encodedKey,
		"0000 00000001 00000002 00000003 0000000000000004 0000000000000005 0000000000000006 01 00"},
	{&Update{testKey, Progress{1, 2, 3, 9, []Range{{5, 6, Archived, 7}}}}, "0001" + encodedKey,
		"0000 00000001 00000002 0000000000000003 02 0000000000000005 0000000000000006 04 0007 00" +
			" 01 00 04 00000009"},
}

func TestEncoding(t *testing.T) {
	for _, c := range examples {
		key, value := c.record.AppendKey(nil), c.record.AppendValue(nil)
		got := hex.EncodeToString(key) + "/" + hex.EncodeToString(value)
		if want := strings.ReplaceAll(c.key+"/"+c.value, " ", ""); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
		if parsed, err := Parse(key, value); err != nil || !reflect.DeepEqual(parsed, c.record) {
			t.Errorf("parsed %+v, %v; want %+v", parsed, err, c.record)
		}
		for n := range len(value) {
			if _, err := Parse(key, value[:n]); !errors.Is(err, ErrMalformed) {
				t.Errorf("%d bytes of %s: got %v", n, c.value, err)
			}
		}
		if _, err := Parse(key, []byte{0, 1}); !errors.Is(err, ErrUnknown) {
			t.Errorf("a future version: got %v", err)
		}
	}
}

func TestParseKey(t *testing.T) {
	const id = "AAAAAAAAAAAAAAAAAAAAAQ"
	got, ok := ParseKey("a:b:" + id + ":2")
	if !ok || got != testKey || got.String() != "a:b:"+id+":2" {
		t.Errorf("got %v, %v", got, ok)
	}
	for _, text := range []string{"", "g", id + ":0", " :" + id + ":0", "g:x:0", "g:" + id + ":x"} {
		if _, ok := ParseKey(text); ok {
			t.Errorf("%q was accepted", text)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, c := range examples {
		f.Add(c.record.AppendKey(nil), c.record.AppendValue(nil))
	}
	f.Fuzz(func(t *testing.T, key, value []byte) {
		r, err := Parse(key, value)
		if err != nil {
			return
		}
		again, err := Parse(r.AppendKey(nil), r.AppendValue(nil))
		if err != nil || !reflect.DeepEqual(again, r) {
			t.Fatalf("%+v became %+v, %v", r, again, err)
		}
	})
}
