package bench

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/jepsen/process"
)

// The classes behind kafka-producer-perf-test, kafka-consumer-perf-test and kafka-e2e-latency.
const (
	toolsPackage = "org.apache.kafka.tools."
	producerTool = "ProducerPerformance"
	consumerTool = "ConsumerPerformance"
	endToEndTool = "EndToEndLatency"
)

// javaOptions set the heap limit of Kafka's scripts for these tools, and a locale in which numbers
// have a decimal point. They disable the optimizing compiler, which in such short runs would take
// more CPU time from the nodes than the tools themselves, and the file that a killed JVM leaves.
var javaOptions = []string{"-Xmx512m", "-Duser.language=en", "-Duser.country=US",
	"-XX:TieredStopAtLevel=1", "-XX:-UsePerfData"}

// checkJavaTools fails unless java can load the tools from CLASSPATH.
func checkJavaTools() error {
	if _, err := exec.LookPath("java"); err != nil {
		return cli.Usagef("cannot run java: %s; Apache Kafka's tools need Java 17 or later",
			clierr.RootCause(err))
	}
	const remedy = "set CLASSPATH to the jars of Apache Kafka, such as '/opt/kafka/libs/*'"
	if os.Getenv("CLASSPATH") == "" {
		return cli.Usagef("cannot find Apache Kafka's tools; %s", remedy)
	}
	for _, class := range []string{producerTool, consumerTool, endToEndTool} {
		output, err := exec.Command("java", "--dry-run", toolsPackage+class).CombinedOutput()
		if err != nil {
			return cli.Usagef("java cannot load %s (%v: %s); %s", class, err,
				strings.Join(strings.Fields(string(output)), " "), remedy)
		}
	}
	return nil
}

// javaTool is a process that runs one of Kafka's tools.
type javaTool struct {
	*process.Process
	class  string
	stdout lineRecorder
}

// startTool starts a tool for a topic. The caller must kill it. The kernel does so if this process
// dies first.
func (c *localCluster) startTool(class string, t topic,
	arguments ...string) (_ *javaTool, err error) {
	tool := &javaTool{class: class}
	command := exec.Command("java", slices.Concat(javaOptions, []string{toolsPackage + class,
		"--bootstrap-server", strings.Join(c.addresses(), ","), "--topic", t.name}, arguments)...)
	command.Stdout = &tool.stdout
	if tool.Process, err = process.Start(command, process.Options{Name: class}); err != nil {
		return nil, err
	}
	return tool, nil
}

// exited reports whether the tool has exited. Its output is then complete.
func (t *javaTool) exited() bool {
	select {
	case <-t.Exited():
		return true
	default:
		return false
	}
}

// failure returns an error if the tool has exited with an error status.
func (t *javaTool) failure() error {
	if !t.exited() || t.State().Success() {
		return nil
	}
	return t.explain(errors.New(t.State().String()))
}

// explain adds the tool's name and the end of its output to an error.
func (t *javaTool) explain(err error) error {
	const linesMax = 5
	var output strings.Builder
	lines := t.stdout.lines()
	for _, line := range lines[max(len(lines)-linesMax, 0):] {
		output.WriteString(line.text + "\n")
	}
	return fmt.Errorf("%s: %w; its output ends with: %s%s", t.class, err, &output, t.Log())
}

// outputLine is a line of a tool's output, with the time of its arrival.
type outputLine struct {
	at   time.Time
	text string
}

// lineRecorder is an io.Writer that keeps complete lines. It is safe for concurrent use.
type lineRecorder struct {
	mutex    sync.Mutex
	partial  []byte
	complete []outputLine
}

func (r *lineRecorder) Write(data []byte) (int, error) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.partial = append(r.partial, data...)
	for {
		line, rest, found := bytes.Cut(r.partial, []byte("\n"))
		if !found {
			return len(data), nil
		}
		r.complete, r.partial = append(r.complete, outputLine{time.Now(), string(line)}), rest
	}
}

// lines returns the lines so far. The caller must not modify them.
func (r *lineRecorder) lines() []outputLine {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	return r.complete
}
