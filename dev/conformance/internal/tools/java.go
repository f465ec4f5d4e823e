package tools

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
)

// ClassPathVariable names the environment variable that is the default for -kafka-classpath.
const ClassPathVariable = "KAFKA_CLASSPATH"

// heap sets the JVM's heap limit to twice that of Kafka's scripts, which helps the console producer
// with long lines.
const heap = "-Xmx512m"

// quickStart disables the optimizing compiler, which does not pay off in a short run.
const quickStart = "-XX:TieredStopAtLevel=1"

// JavaLogConfig sends the tools' warnings to stderr. By default, some would be mixed with the
// records on stdout.
const JavaLogConfig = `status = error
appender.stderr.type = Console
appender.stderr.name = stderr
appender.stderr.target = SYSTEM_ERR
appender.stderr.layout.type = PatternLayout
appender.stderr.layout.pattern = %p %c{1} %m%n
rootLogger.level = warn
rootLogger.appenderRef.stderr.ref = stderr
`

// toolClasses maps the names of Kafka's scripts to the classes that they run.
var toolClasses = map[string]string{
	"broker-api-versions": "org.apache.kafka.tools.BrokerApiVersionsCommand",
	"cluster":             "org.apache.kafka.tools.ClusterTool",
	"configs":             "org.apache.kafka.tools.ConfigCommand",
	"console-consumer":    "org.apache.kafka.tools.consumer.ConsoleConsumer",
	"consumer-groups":     "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
	"console-producer":    "org.apache.kafka.tools.ConsoleProducer",
	"delete-records":      "org.apache.kafka.tools.DeleteRecordsCommand",
	"dump-log":            "org.apache.kafka.tools.DumpLogSegments",
	"features":            "org.apache.kafka.tools.FeatureCommand",
	"get-offsets":         "org.apache.kafka.tools.GetOffsetShell",
	"groups":              "org.apache.kafka.tools.GroupsCommand",
	"log-dirs":            "org.apache.kafka.tools.LogDirsCommand",
	"storage":             "kafka.tools.StorageTool",
	"streams-groups":      "org.apache.kafka.tools.streams.StreamsGroupCommand",
	"transactions":        "org.apache.kafka.tools.TransactionsCommand",
	"topics":              "org.apache.kafka.tools.TopicCommand",
	"verifiable-consumer": "org.apache.kafka.tools.VerifiableConsumer",

	"console-share-consumer":   "org.apache.kafka.tools.consumer.ConsoleShareConsumer",
	"share-consumer-perf-test": "org.apache.kafka.tools.ShareConsumerPerformance",
	"share-groups":             "org.apache.kafka.tools.consumer.group.ShareGroupCommand",
}

// Java is an installation of Kafka's command-line tools.
type Java struct {
	ClassPath     string
	LogConfigFile string // holds JavaLogConfig
	// Release is Kafka's major and minor version, such as "4.4".
	Release string
}

// FindJava checks that the tools run from classPath, and writes their logging configuration to dir.
func FindJava(ctx context.Context, dir, classPath string) (*Java, error) {
	if classPath == "" {
		return nil, fmt.Errorf("the Java tools: no class path was given (-kafka-classpath or $%s)",
			ClassPathVariable)
	}
	if !Exists("java") {
		return nil, fmt.Errorf("the Java tools: there is no java on the PATH")
	}
	t := &Java{ClassPath: classPath, LogConfigFile: filepath.Join(dir, "log4j2.properties")}
	if err := os.WriteFile(t.LogConfigFile, []byte(JavaLogConfig), 0o600); err != nil {
		return nil, err
	}
	version, err := t.Run(ctx, nil, "topics", "--version")
	if err != nil {
		return nil, fmt.Errorf("the Java tools do not run: %w", err)
	}
	t.Release = string(regexp.MustCompile(`\d+\.\d+`).Find(version))
	return t, nil
}

// jvmArguments returns the JVM arguments that run a class or a source file with Kafka's class path.
func (t *Java) jvmArguments(main string, args ...string) []string {
	return append([]string{heap, "-XX:+UseSerialGC",
		"-Dlog4j2.configurationFile=" + filepath.ToSlash(t.LogConfigFile),
		"-cp", t.ClassPath, main}, args...)
}

// Arguments returns the JVM arguments that run a tool.
func (t *Java) Arguments(tool string, args []string) []string {
	if tool == "configs" && t.Release < "4.4" {
		return t.jvmArguments("kafka.admin.ConfigCommand", args...)
	}
	return t.jvmArguments(toolClasses[tool], args...)
}

// SourceArguments returns the JVM arguments that compile and run a short source file.
func (t *Java) SourceArguments(file string, args ...string) []string {
	return append([]string{quickStart}, t.jvmArguments(file, args...)...)
}

// ShortRunArguments is like Arguments, but optimizes for startup time.
func (t *Java) ShortRunArguments(tool string, args []string) []string {
	return append([]string{quickStart}, t.Arguments(tool, args)...)
}

// Run runs a tool and returns its stdout.
func (t *Java) Run(
	ctx context.Context, stdin []byte, tool string, args ...string,
) ([]byte, error) {
	out, err := Output(ctx, stdin, "java", t.ShortRunArguments(tool, args)...)
	if err != nil {
		err = fmt.Errorf("%s: %w; it printed %q", tool, err, Excerpt(string(out)))
	}
	return out, err
}
