package batch

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

var recording = flag.Bool("record", false, "let TestKafkaOracle rewrite the files in testdata")

// TestKafkaOracle checks the recorded results against Apache Kafka's classes. After adding a case,
// record them again:
//
//	KAFKA_CLASSPATH=$(.ci/kafka) go test ./core/batch -run TestKafkaOracle -record
func TestKafkaOracle(t *testing.T) {
	classPath := os.Getenv("KAFKA_CLASSPATH")
	if classPath == "" {
		t.Skip("set KAFKA_CLASSPATH to the class path that .ci/kafka prints")
	}
	oracle := func(mode, input string) string {
		var stderr strings.Builder
		java := exec.CommandContext(t.Context(), "java", "-cp", classPath,
			"testdata/KafkaOracle.java", mode)
		java.Stdin = strings.NewReader(input)
		java.Stderr = &stderr
		output, err := java.Output()
		if err != nil {
			t.Fatalf("KafkaOracle.java %s: %v\n%s", mode, err, stderr.String())
		}
		return string(output)
	}
	// A check repeats the recorded cases, because compressed bytes vary with the codecs' versions.
	var cases []validateCase
	if *recording {
		cases = validateCases()
	} else {
		for _, line := range recordedLines(t) {
			q, _ := parseCase(t, line)
			cases = append(cases, q)
		}
	}
	var input strings.Builder
	for _, q := range cases {
		fmt.Fprintln(&input, q.line())
	}
	checkRecorded(t, kafkaResults, oracle("validate", input.String()))
	checkRecorded(t, "testdata/java.txt", oracle("build", ""))
}

// checkRecorded compares Kafka's output with a file. With -record it first rewrites the file.
func checkRecorded(t *testing.T, file, output string) {
	t.Helper()
	if *recording {
		if err := os.WriteFile(file, []byte(output), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	recorded, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(recorded), output); diff != "" {
		t.Errorf("%s (-) and Kafka (+): %s", file, diff)
	}
}
