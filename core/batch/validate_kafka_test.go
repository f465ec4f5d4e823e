package batch

import (
	"encoding/hex"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"odradek/core/kafka"

	"github.com/google/go-cmp/cmp"
)

// kafkaResults is the file with Apache Kafka 4.4.0's result for every case.
const kafkaResults = "testdata/validate.txt"

// outcome is a Verdict in a form that can be compared with Kafka's result.
type outcome struct {
	Error   string
	Message string
	Records string
	// Batch describes the appended batch: its header, then its records.
	Batch string
}

// line formats the case as input for KafkaOracle.java.
func (q validateCase) line() string {
	timestampType := "CreateTime"
	if q.rules.TimestampType == LogAppendTime {
		timestampType = "LogAppendTime"
	}
	return fmt.Sprintf("%s|%d|%v|%v|%d|%d|%d|%d|%v|%x", q.name, q.rules.ProduceVersion,
		q.rules.Compression, timestampType, q.rules.Now, q.rules.BeforeMaxMs,
		q.rules.AfterMaxMs, q.rules.MaxMessageBytes, q.rules.CompactedTopic, q.bytes)
}

// recordedLines returns the lines of kafkaResults.
func recordedLines(t *testing.T) []string {
	t.Helper()
	text, err := os.ReadFile(kafkaResults)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(strings.TrimSpace(string(text)), "\n")
}

// parseCase parses a case and Kafka's result.
func parseCase(t *testing.T, line string) (validateCase, outcome) {
	t.Helper()
	f := strings.Split(line, "|")
	if len(f) != 14 {
		t.Fatalf("%d fields: %.100s", len(f), line)
	}
	number := func(s string) int64 {
		n, err := strconv.ParseInt(s, 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	compression, err := ParseCompression(f[2])
	if err != nil {
		t.Fatal(err)
	}
	q := validateCase{name: f[0], bytes: unhex(t, f[9]), rules: rules(
		bounds(number(f[5]), number(f[6])),
		withMaxMessageBytes(int(number(f[7]))), version(int16(number(f[1]))))}
	q.rules.Compression, q.rules.Now = compression, kafka.Timestamp(number(f[4]))
	q.rules.CompactedTopic = f[8] == "true"
	if f[3] == "LogAppendTime" {
		q.rules.TimestampType = LogAppendTime
	}
	a := outcome{Error: f[10], Message: f[11], Records: f[12]}
	if a.Message == "null" {
		a.Message = ""
	}
	switch f[13] {
	case "":
	case "same":
		a.Batch = describe(t, q.bytes)
	default:
		a.Batch = describe(t, unhex(t, f[13]))
	}
	return q, a
}

func unhex(t *testing.T, s string) []byte {
	b, err := hex.DecodeString(s)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// describe formats everything that a consumer can observe of the first batch in b.
func describe(t *testing.T, b []byte) string {
	t.Helper()
	batch, _, err := Next(b)
	if err == nil {
		err = batch.Check()
	}
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	fmt.Fprintf(&out, "%d..%d attributes %#x max %d producer %d/%d/%d count %d\n",
		batch.BaseOffset(), batch.LastOffset(), int16(batch.Attributes()), batch.MaxTimestamp(),
		batch.ProducerID(), batch.ProducerEpoch(), batch.BaseSequence(), batch.RecordCount())
	records := batch.Records(Limits{})
	for records.Next() {
		r := records.Record()
		fmt.Fprintf(&out, "%d @%d %q=%q %q null %v %v\n", batch.Offset(r), batch.Timestamp(r),
			r.Key, r.Value, r.Headers, r.Key == nil, r.Value == nil)
	}
	fmt.Fprintf(&out, "%v", records.Err())
	return out.String()
}

// outcomeOf runs Validate on a case.
func outcomeOf(t *testing.T, q validateCase) outcome {
	t.Helper()
	v := Validate(append([]byte(nil), q.bytes...), q.rules)
	a := outcome{Error: v.Error.String(), Message: v.Message}
	for _, r := range v.RecordErrors {
		a.Records += fmt.Sprintf("%d=%s;", r.Index, r.Message)
	}
	if v.Error == kafka.None {
		a.Batch = describe(t, v.Batch)
	}
	return a
}

// Every case gives the same result as in Kafka, except those listed in differences.
func TestValidateLikeKafka(t *testing.T) {
	lines := recordedLines(t)
	if want := len(validateCases()); len(lines) != want {
		t.Errorf("%d answers for %d cases", len(lines), want)
	}
	used := make([]bool, len(differences))
	for _, line := range lines {
		q, kafkas := parseCase(t, line)
		t.Run(q.name, func(t *testing.T) {
			ours := outcomeOf(t, q)
			diff := cmp.Diff(kafkas, ours)
			for i, d := range differences {
				// a case listed in differences may match Kafka for some codecs
				if diff == "" || !d.matches(q.name) ||
					kafkas.Error != d.kafkas.String() || ours.Error != d.ours.String() {
					continue
				}
				used[i] = true
				return
			}
			if diff != "" {
				t.Errorf("Kafka (-) and we (+): %s", diff)
			}
		})
	}
	for i, d := range differences {
		if !used[i] {
			t.Errorf("no difference any more: %q", d.names)
		}
	}
}

// difference is an intentional deviation from Kafka.
type difference struct {
	// names holds suffixes of case names.
	names  []string
	kafkas kafka.ErrorCode
	ours   kafka.ErrorCode
	reason string
}

func (d difference) matches(name string) bool {
	for _, suffix := range d.names {
		if strings.HasSuffix(name, suffix) {
			return true
		}
	}
	return false
}

var differences = []difference{
	{[]string{"larger once uncompressed"}, kafka.ErrMessageTooLarge, kafka.ErrMessageTooLarge,
		"the client sent a batch within the limit, and is told why it is none"},
	{[]string{"length 13", "length negative", "format 3", "format -1"},
		kafka.ErrCorruptMessage, kafka.ErrCorruptMessage,
		"Kafka's sentence comes from an earlier look at the whole request"},
	{[]string{"length 2 GiB"}, kafka.ErrUnknownServerError, kafka.ErrInvalidRecord,
		"Kafka's sum overflows; the batch is incomplete like any other"},
	{[]string{"codec 5", "codec 7"},
		kafka.ErrUnknownServerError, kafka.ErrUnsupportedCompressionType,
		"it is the client that is wrong"},
	{[]string{"garbage for gzip", "garbage for snappy", "garbage for lz4", "garbage for zstd",
		"length of six bytes", "as an extension", "wrong header checksum", "wrong block checksum"},
		kafka.ErrUnknownServerError, kafka.ErrInvalidRecord,
		"it is the client that is wrong"},
	{[]string{"wrong content size"}, kafka.None, kafka.ErrInvalidRecord,
		"Kafka ignores the size, but other clients' decoders check it, and the check is free"},
	{[]string{": marked LogAppendTime"}, kafka.None, kafka.ErrInvalidTimestamp,
		"Kafka drops the mark, after having held the batch's time to the bounds instead of " +
			"the records' own"},
	{[]string{"none: offsets 0 2 5", "none: offsets 0 0 0", "none: offsets 2 1 0",
		"none: offset 7, LogAppendTime"},
		kafka.None, kafka.None,
		"Kafka stores the records under offsets that are not theirs"},
	{[]string{"offsets 0 2 5", "offsets 0 0 0", "offsets 2 1 0", "offset 7, LogAppendTime",
		"gzip: offsets 1 2 3 kept as gzip"},
		kafka.ErrUnknownServerError, kafka.None,
		"Kafka means to rebuild the batch, but has skipped the keys and values"},
	{[]string{"length beyond the end"}, kafka.None, kafka.ErrInvalidRecord,
		"Kafka accepts any positive length in a compressed record, and stores what no consumer reads"},
}
