package clients

import (
	"strings"
	"testing"

	"odradek/dev/conformance/internal/history"
)

// TestParseClientOutput parses real output of each client, ignoring the times that parsers add.
func TestParseClientOutput(t *testing.T) {
	for name, c := range map[string]struct {
		parse func(line, topic string) []history.Event
		line  string
		want  string
	}{
		"own":   {parseEvent, "17 consumed 3 9 record 5", "17 consumed 3 9 record 5"},
		"noise": {parseEvent, "Heartbeat poll expired, leaving group", ""},
		"kcat record": {withoutClock(parseKcat), "consumed 3 9 record 5",
			"0 consumed 3 9 record 5"},
		"kcat assigned": {withoutClock(parseKcat),
			"% Group g rebalanced (memberid rdkafka-1): assigned: t [0], t [11]",
			"0 assigned 0, 0 assigned 11"},
		"kcat revoked": {withoutClock(parseKcat),
			"% Group g rebalanced (memberid rdkafka-1): revoked: t [7]", "0 revoked 7"},
		"kcat end": {withoutClock(parseKcat), "% Reached end of topic t [9] at offset 291", ""},
		"verifiable assigned": {parseVerifiable, `{"timestamp":17,"name":"partitions_assigned",` +
			`"partitions":[{"topic":"t","partition":4},{"topic":"other","partition":5},` +
			`{"topic":"t","partition":6}]}`, "17 assigned 4, 17 assigned 6"},
		"verifiable revoked": {parseVerifiable, `{"timestamp":17,"name":"partitions_revoked",` +
			`"partitions":[{"topic":"t","partition":4}]}`, "17 revoked 4"},
		"verifiable record": {parseVerifiable, `{"timestamp":17,"name":"record_data","key":null,` +
			`"value":"record 5","topic":"t","partition":4,"offset":9}`, "17 consumed 4 9 record 5"},
		"verifiable commit": {parseVerifiable, `{"timestamp":17,"name":"offsets_committed","offsets":` +
			`[{"topic":"t","partition":4,"offset":10}],"success":true}`, "17 committed 4 10"},
		"verifiable failure": {parseVerifiable, `{"timestamp":17,"name":"offsets_committed",` +
			`"offsets":[{"topic":"t","partition":4,"offset":10}],"error":"no","success":false}`, ""},
		"verifiable summary": {parseVerifiable, `{"timestamp":17,"name":"records_consumed","count":1,` +
			`"partitions":[{"topic":"t","partition":4,"count":1,"minOffset":9,"maxOffset":9}]}`, ""},
		"console": {withoutClock(parseConsole), "Partition:3\tOffset:9\trecord 5",
			"0 consumed 3 9 record 5"},
		"console noise": {withoutClock(parseConsole), "Processed a total of 370 messages", ""},
	} {
		var got []string
		for _, e := range c.parse(c.line, "t") {
			got = append(got, e.String())
		}
		if text := strings.Join(got, ", "); text != c.want {
			t.Errorf("%s: %q became %q, want %q", name, c.line, text, c.want)
		}
	}
}

func withoutClock(
	parse func(line, topic string) []history.Event,
) func(line, topic string) []history.Event {
	return func(line, topic string) []history.Event {
		all := parse(line, topic)
		for i := range all {
			all[i].At = 0
		}
		return all
	}
}
