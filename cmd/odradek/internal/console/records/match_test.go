package records

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/core/kafka"
)

func TestUndecodableInternalRecordsKeepTheirBytes(t *testing.T) {
	s := &selection{Internal: true, search: newTextSearch("junk")}
	for _, topic := range []string{kafka.ConsumerOffsetsTopic, kafka.TransactionStateTopic,
		kafka.ShareGroupStateTopic} {
		for _, key := range []string{"", "garbage", "\x00\x00\x00\x01t", "\x00\x02\x00\x01g"} {
			r := &kgo.Record{Topic: topic, Key: []byte(key), Value: []byte("\x00\x63junk")}
			if _, value := s.fields(r, s.preview); value.Decoded || value.Note == "" ||
				value.Spans[0].Text != "00 63 " || !s.match(r) {
				t.Errorf("%s, key %q: got %+v", topic, key, value)
			}
		}
	}
}

func TestFilterComparesIntegersAsDisplayed(t *testing.T) {
	f, err := parseFieldFilter("key = -2")
	if err != nil {
		t.Fatal(err)
	}
	for _, as := range []DisplayFormat{FormatAuto, FormatSigned, FormatUnsigned} {
		s := &selection{filter: f, key: as}
		if got := s.match(&kgo.Record{Key: []byte{0xff, 0xfe}}); got != (as == FormatSigned) {
			t.Errorf("as %q: got %t", as, got)
		}
	}
}
