package cases

import (
	"archive/zip"
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"odradek/dev/conformance/internal/tools"
	"odradek/jepsen/process"
)

//go:embed WordCount.java
var wordCountSource []byte

// streamsProperties configures the word count. The session timeout is short because a restarted
// process gets no partitions until the killed process's session expires. The commit interval is
// long so that most kills interrupt a transaction that has written records.
const streamsProperties = `bootstrap.servers={bootstrap}
application.id={name}-streams
processing.guarantee={guarantee}
state.dir={dir}/state
replication.factor=3
commit.interval.ms=1000
producer.linger.ms=10
consumer.session.timeout.ms=3000
consumer.heartbeat.interval.ms=500
enable.metrics.push=false
`

// connectProperties configures the Connect worker. The session and transaction timeouts are short
// because a restarted worker must wait for both. The killed worker's session must expire, and its
// open transaction must time out before the offsets topic can be read to the end.
const connectProperties = `bootstrap.servers={bootstrap}
group.id={name}-connect
exactly.once.source.support={support}
listeners=http://{rest}
plugin.discovery=service_load
key.converter=org.apache.kafka.connect.storage.StringConverter
value.converter=org.apache.kafka.connect.storage.StringConverter
config.storage.topic={name}-connect-configs
offset.storage.topic={name}-connect-offsets
offset.storage.partitions=3
status.storage.topic={name}-connect-status
status.storage.partitions=1
session.timeout.ms=3000
heartbeat.interval.ms=500
scheduled.rebalance.max.delay.ms=0
producer.transaction.timeout.ms=10000
`

const (
	// connectorPath is the path of the source connector in the worker's REST API.
	connectorPath = "/connectors/lines"
	// restTimeout bounds one request to the worker.
	restTimeout = 10 * time.Second
)

// application is a Java program that is repeatedly killed and restarted.
type application struct {
	name string
	// dir holds the properties, the state and java.log, to which every process appends.
	dir string
	// arguments are passed to java.
	arguments []string
	// topic is the output topic.
	topic string

	process *process.Process
	// started is the start time of the current process.
	started time.Time
	// failures counts the exits and task failures that were not caused by a kill.
	kills, failures int
	// nextOffsets has the consumer's position in each partition of topic.
	nextOffsets [countPartitions]int64
	// aborted is set once the consumer has skipped aborted records in topic.
	aborted bool
}

// newApplication prepares a Java program. Its main class receives the path of a properties file,
// followed by the arguments in more.
func newApplication(
	name, dir, classPath, class, properties string, more ...string,
) (*application, error) {
	dir = filepath.Join(dir, name)
	logging, file := filepath.Join(dir, "log4j2.properties"), filepath.Join(dir, "properties")
	a := &application{name: name, dir: dir, arguments: append([]string{
		"-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData",
		"-Dlog4j2.configurationFile=" + logging, "-cp", classPath, class, file}, more...)}
	return a, errors.Join(os.MkdirAll(dir, 0o755),
		os.WriteFile(logging, []byte(strings.Replace(tools.JavaLogConfig, "%p", "%d %p", 1)), 0o600),
		os.WriteFile(file, []byte(strings.ReplaceAll(properties, "{dir}", dir)), 0o600))
}

// start launches the program. The first process writes a JVM class data sharing archive (a cache of
// loaded classes) when it stops, which makes later processes start faster.
func (a *application) start() error {
	archive := "-XX:SharedArchiveFile="
	if a.started.IsZero() {
		archive = "-XX:ArchiveClassesAtExit="
	}
	// Each process unpacks RocksDB's native library here, and a killed process does not remove it.
	temporary := filepath.Join(a.dir, "tmp")
	if err := errors.Join(os.RemoveAll(temporary), os.Mkdir(temporary, 0o755)); err != nil {
		return err
	}
	log, err := os.OpenFile(a.logFile(), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	a.started = time.Now()
	fmt.Fprintln(log, a.started.Format(time.DateTime), "started")
	arguments := append([]string{archive + filepath.Join(a.dir, "classes.jsa"),
		"-Xlog:cds*=off", "-Djava.io.tmpdir=" + temporary}, a.arguments...)
	a.process, err = process.Start(exec.Command("java", arguments...),
		process.Options{Name: a.name, LogPath: a.logFile()})
	return err
}

func (a *application) logFile() string { return filepath.Join(a.dir, "java.log") }

// stop sends SIGTERM and waits for the program to exit.
func (a *application) stop() error {
	return tools.IgnoreExitStatus(a.process.Stop(syscall.SIGTERM, stallTimeout))
}

// buildWordCount compiles WordCount.java and returns the path of a jar. Class data sharing does not
// work with a directory of classes.
func buildWordCount(ctx context.Context, dir, classPath string) (string, error) {
	source, classes := filepath.Join(dir, "WordCount.java"), filepath.Join(dir, "classes")
	if err := os.WriteFile(source, wordCountSource, 0o600); err != nil {
		return "", err
	}
	if _, err := tools.Output(ctx, nil, "javac", "-J-XX:TieredStopAtLevel=1", "-proc:none",
		"-cp", classPath, "-d", classes, source); err != nil {
		return "", err
	}
	var content bytes.Buffer
	archive, jar := zip.NewWriter(&content), filepath.Join(dir, "word-count.jar")
	if err := errors.Join(archive.AddFS(os.DirFS(classes)), archive.Close()); err != nil {
		return "", err
	}
	return jar, os.WriteFile(jar, content.Bytes(), 0o600)
}

// connectWorker is the HOST:PORT of a worker's REST interface.
type connectWorker string

// putSource creates the connector that copies a file's lines to a topic. The connector commits at
// intervals, because the default of one transaction per poll makes transactions too short for a
// kill to interrupt.
func (w connectWorker) putSource(ctx context.Context, file, topic string) error {
	config, err := json.Marshal(map[string]string{
		"connector.class": "org.apache.kafka.connect.file.FileStreamSourceConnector",
		"file":            file, "topic": topic,
		"transaction.boundary": "interval", "transaction.boundary.interval.ms": "500",
	})
	if err == nil {
		_, err = w.request(ctx, http.MethodPut, connectorPath+"/config", config)
	}
	return err
}

// restartFailed restarts the connector's task if it has failed, which the worker does not do
// itself. It returns the cause of the failure, or "" if there was none.
func (w connectWorker) restartFailed(ctx context.Context) (string, error) {
	response, err := w.request(ctx, http.MethodGet, connectorPath+"/tasks/0/status", nil)
	if err != nil {
		return "", err
	}
	var task struct{ State, Trace string }
	if err := json.Unmarshal(response, &task); err != nil || task.State != "FAILED" {
		return "", err
	}
	_, err = w.request(ctx, http.MethodPost, connectorPath+"/tasks/0/restart", nil)
	reason, _, _ := strings.Cut(task.Trace, "\n")
	return "its task failed: " + reason, err
}

func (w connectWorker) request(
	ctx context.Context, method, path string, body []byte,
) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, restTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, "http://"+string(w)+path,
		bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode >= http.StatusMultipleChoices {
		err = fmt.Errorf("%s %s: %s: %s", method, path, response.Status, tools.Excerpt(string(content)))
	}
	return content, err
}
