package worker_test

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"odradek/connect/file"
	"odradek/dev/testkit/suite"
)

// TestKafkaTranscript replays the requests in testdata/kafka.txt, which records the responses of
// Apache Kafka's worker. The file describes its format and lists every difference.
func TestKafkaTranscript(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	f := startWorker(t, file.Sink(), file.Source())
	suite.NoError(t, os.WriteFile(filepath.Join(f.dir, "in.txt"), []byte("one\ntwo\n"), 0o600))
	text, err := os.ReadFile("testdata/kafka.txt")
	suite.NoError(t, err)
	for _, exchange := range strings.Split(strings.TrimSpace(string(text)), "\n\n")[1:] {
		lines := strings.Split(exchange, "\n")
		request, kafka, want := lines[0], lines[1], lines[len(lines)-1]
		got := f.await(request, func(got string) bool { return responseMatches(t, got, want) })
		if !responseMatches(t, got, want) {
			t.Errorf("%s\n got %s\nwant %s", request, got, want)
		} else if want != kafka && responseMatches(t, got, kafka) {
			t.Errorf("%s: the listed difference no longer exists", request)
		}
	}
}

func responseMatches(t *testing.T, got, want string) bool {
	parse := func(response string) (parsed any) {
		suite.NoError(t, json.Unmarshal([]byte("["+strings.Replace(response, " ", ",", 1)+"]"), &parsed))
		return parsed
	}
	return matches(parse(got), parse(want))
}

// matches reports whether two JSON values are equal. In want, "..." abbreviates a value, the end of
// a string, or the other elements of an array.
func matches(got, want any) bool {
	switch want := want.(type) {
	case string:
		text, isText := got.(string)
		prefix, abbreviated := strings.CutSuffix(want, "...")
		return want == "..." || isText && (text == want || abbreviated && strings.HasPrefix(text, prefix))
	case map[string]any:
		object, isObject := got.(map[string]any)
		return isObject && maps.EqualFunc(object, want, matches)
	case []any:
		array, isArray := got.([]any)
		if len(want) == 2 && want[1] == "..." {
			return slices.ContainsFunc(array, func(element any) bool { return matches(element, want[0]) })
		}
		return isArray && slices.EqualFunc(array, want, matches)
	}
	return got == want
}
