package queue

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func FuzzParseDeadLetter(f *testing.F) {
	f.Add("mail", "1", "7")
	f.Add("other", "1", "7")
	f.Add("mail", "4294967295", "7")
	f.Add("mail", "1", "-7")
	f.Fuzz(func(t *testing.T, group, partition, offset string) {
		letter, ok := parseDeadLetter(&kgo.Record{Headers: []kgo.RecordHeader{
			{Key: "trace"},
			{Key: headerPrefix + "topic", Value: []byte("jobs")},
			{Key: headerPrefix + "group", Value: []byte(group)},
			{Key: headerPrefix + "partition", Value: []byte(partition)},
			{Key: headerPrefix + "offset", Value: []byte(offset)}}}, "mail")
		if ok && (group != "mail" || letter.Source.Partition < 0 || letter.Source.Offset < 0 ||
			len(letter.job.Headers) != 1) {
			t.Errorf("parsed as %+v", letter)
		}
	})
}

func TestDuplicateFilter(t *testing.T) {
	seen := duplicateFilter{
		replaced: func(Location, time.Time, time.Time) (bool, error) { return false, nil }}
	add := func(offset int64, value string) bool {
		isNew, _ := seen.add(DeadLetter{Source: Location{Offset: offset},
			job: &kgo.Record{Value: []byte(value)}})
		return isNew
	}
	for offset := range int64(duplicateWindow + 1) {
		if !add(offset, "a") {
			t.Fatalf("offset %d is not a duplicate", offset)
		}
	}
	if add(1, "a") {
		t.Error("a duplicate within the window was missed")
	}
	if !add(1, "b") {
		t.Error("a different job at a reused offset was dropped")
	}
}
