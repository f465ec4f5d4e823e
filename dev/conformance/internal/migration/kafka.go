package migration

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
)

// javaArguments returns the JVM arguments that run a class. They tune the JVM for a short run on a
// small machine.
func (r *run) javaArguments(arguments ...string) []string {
	if r.realm != nil {
		arguments = append([]string{r.realm.JavaOption()}, arguments...)
	}
	return append([]string{"-Xms192m", "-Xmx384m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
		"-XX:-UsePerfData", "-Dlog4j2.configurationFile=" + r.path("log4j2.properties"),
		"-Dlog4j.configuration=file:" + r.path("log4j.properties"), "-cp", r.ClassPath}, arguments...)
}

// writeLogSettings configures both Log4j 1, which Kafka 3.9 uses, and Log4j 2.
func (r *run) writeLogSettings() error {
	const pattern = "%d %p %c{1} %m%n\n"
	one := "log4j.rootLogger=WARN,out\nlog4j.appender.out=org.apache.log4j.ConsoleAppender\n" +
		"log4j.appender.out.layout=org.apache.log4j.PatternLayout\n" +
		"log4j.appender.out.layout.ConversionPattern=" + pattern
	two := "shutdownHook=disable\nrootLogger=WARN,out\nappender.out.type=Console\n" +
		"appender.out.name=out\nappender.out.layout.type=PatternLayout\n" +
		"appender.out.layout.pattern=" + pattern
	for i, name := range []string{"org.apache.kafka.raft", "org.apache.kafka.controller",
		"org.apache.kafka.image.loader", "kafka.server.BrokerServer", "kafka.cluster",
		"kafka.server.BrokerLifecycleManager", "org.apache.kafka.server.BrokerLifecycleManager"} {
		one += fmt.Sprintf("log4j.logger.%s=INFO\n", name)
		two += fmt.Sprintf("logger.l%d.name=%s\nlogger.l%[1]d.level=INFO\n", i, name)
	}
	return errors.Join(r.write("log4j.properties", one), r.write("log4j2.properties", two))
}

// format writes a node's server.properties and runs Kafka's storage tool.
func (r *run) format(ctx context.Context, n *node) error {
	if err := r.writeConfig(n); err != nil {
		return err
	}
	arguments := r.javaArguments("kafka.tools.StorageTool", "format", "-t", clusterID,
		"-c", n.config())
	if r.secured && n.controller {
		arguments = append(arguments,
			"--initial-controllers", r.voters("%d@%s:migrationDirectoryId%[1]dQ"))
		for _, user := range []string{operator, application, outsider} {
			arguments = append(arguments,
				"--add-scram", fmt.Sprintf("SCRAM-SHA-256=[name=%s,password=%s]", user, password))
		}
	}
	if err := runProgram(ctx, "java", arguments...); err != nil {
		return fmt.Errorf("format %v: %w", n, err)
	}
	return nil
}

// latestSnapshot returns the OFFSET-EPOCH name of the node's latest metadata snapshot, if any.
func (n *node) latestSnapshot() (latest string, err error) {
	entries, err := os.ReadDir(filepath.Join(n.DataDir(), "__cluster_metadata-0"))
	for _, entry := range entries {
		if name, ok := strings.CutSuffix(entry.Name(), ".checkpoint"); ok {
			latest = name
		}
	}
	return latest, err
}

// loaded reports whether Kafka has logged that it loaded a snapshot.
func (n *node) loaded(snapshot string) (bool, error) {
	log, err := os.ReadFile(filepath.Join(n.Dir, "broker.log"))
	return strings.Contains(string(log), "handleLoadSnapshot("+snapshot+")"), err
}

// isEndTxnRace reports whether a Kafka node's log explains an error. Kafka's coordinator throws an
// exception if EndTxn arrives just as it begins to fence the producer. Each logged exception
// explains one error.
func (r *run) isEndTxnRace(err error) bool {
	if !errors.Is(err, kerr.UnknownServerError) {
		return false
	}
	logs, _ := filepath.Glob(r.path("node-*/broker.log")) // no match leaves the error unexplained
	exceptions := 0
	for _, path := range logs {
		log, _ := os.ReadFile(path)
		exceptions += strings.Count(string(log), "already a pending state PREPARE_EPOCH_FENCE")
	}
	return r.serverErrors.Add(1) <= int64(exceptions)
}
