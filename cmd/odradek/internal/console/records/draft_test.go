package records

import (
	"reflect"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestCopySurvivesTheBrowser(t *testing.T) {
	for _, data := range [][]byte{nil, {}, []byte(" a "), []byte("\na\n"), []byte("a\r\nb"), {0, 255},
		make([]byte, 1000)} {
		want := &kgo.Record{Key: data, Value: data, Headers: []kgo.RecordHeader{{Value: data}}}
		d, _ := draftOf(want)
		d.Key.Text = strings.ReplaceAll(d.Key.Text, "\n", "")
		d.Value.Text = strings.ReplaceAll(d.Value.Text, "\n", "\r\n")
		if got, err := d.record(); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q: got %+v, %v", data, got, err)
		}
	}
}

func TestBlankValueIsNotATombstone(t *testing.T) {
	for _, encoding := range []string{"", "hex", "base64"} {
		in := input{Encoding: encoding}
		if got, _ := (draft{Key: in, Value: in}).record(); got.Key != nil || got.Value == nil {
			t.Errorf("%q: got %#v", encoding, got)
		}
	}
}
