package records

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestJSONLinesHaveThePartitionCountOfTheWholeTopic(t *testing.T) {
	var out strings.Builder
	topic := &scanTopic{PartitionCount: 3, Partitions: []*scanPartition{{ID: 1}}}
	err := jsonLines(&out, topic)(&kgo.Record{Partition: 1})
	if err != nil || !strings.Contains(out.String(), `"partitionCount":3`) {
		t.Errorf("got %s, %v", &out, err)
	}
}

func TestCSVField(t *testing.T) {
	for data, want := range map[string]string{
		"":          `"",text`,
		`a-b,"c"`:   `"a-b,""c""",text`,
		"=1+1":      `"'=1+1",text`,
		" \t@A1":    "\" \t'@A1\",text",
		"a;=1\n+2":  "\"a;'=1\n'+2\",text",
		"\xf8\x00a": `"'+ABh",base64`,
	} {
		if got := csvField([]byte(data)); got != want {
			t.Errorf("%q: got %s, want %s", data, got, want)
		}
	}
}
