package clientconfig

import (
	"cmp"
	"net/url"
	"os"
	"regexp"
	"strings"

	"odradek/core/metadata/config"
)

// jaasProperty is the Java system property that names a JAAS file.
const jaasProperty = "java.security.auth.login.config"

// JavaOptionVariables hold options for Kafka's start script and the JVM, in order of increasing
// precedence.
var JavaOptionVariables = []string{"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "KAFKA_HEAP_OPTS",
	"KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_JMX_OPTS", "KAFKA_LOG4J_OPTS", "KAFKA_OPTS", "EXTRA_ARGS",
	"_JAVA_OPTIONS"}

// ReadJAASFile reads the JAAS file named by the Java options in the environment, if any.
func ReadJAASFile(
	getenv func(name string) string, read func(path string) (string, error),
) config.JAASFile {
	file := config.JAASFile{Properties: javaProperties(getenv)}
	// Java also accepts -Dname==path, meaning "use only this file". Strip the extra equals sign.
	name := strings.TrimPrefix(file.Properties[jaasProperty], "=")
	if file.Name, file.Err = config.ExpandProperties(name, file.Properties); file.Name == "" {
		return file
	}
	if location, err := url.Parse(file.Name); err == nil && location.Scheme == "file" {
		file.Name = cmp.Or(location.Path, location.Opaque)
	}
	file.Text, file.Err = read(file.Name)
	return file
}

// javaProperties returns the system properties that a JVM would have. If -Dname=value repeats a
// name, the last value wins.
func javaProperties(getenv func(name string) string) map[string]string {
	properties := map[string]string{"file.separator": "/"}
	if home, err := os.UserHomeDir(); err == nil {
		properties["user.home"] = home
	}
	if directory, err := os.Getwd(); err == nil {
		properties["user.dir"] = directory
	}
	for _, variable := range JavaOptionVariables {
		for _, option := range splitJavaOptions(variable, getenv(variable)) {
			if definition, ok := strings.CutPrefix(option, "-D"); ok {
				name, value, _ := strings.Cut(definition, "=")
				properties[name] = value
			}
		}
	}
	return properties
}

// splitJavaOptions splits a variable's value into options at white space. Quotes group words only
// in the variables that the JVM reads itself, not in those that Kafka's start script expands.
func splitJavaOptions(variable, value string) []string {
	if !strings.Contains(variable, "JAVA") {
		if strings.HasPrefix(value, `"`) { // Docker's --env-file does not strip quotes
			value = strings.TrimSuffix(value[1:], `"`)
		}
		return strings.Fields(value)
	}
	if value == "" {
		return nil
	}
	const quoted = `"([^"]*)"|'([^']*)'`
	options := regexp.MustCompile(`(?:`+quoted+`|\S)+`).FindAllString(value, -1)
	quotes := regexp.MustCompile(quoted)
	for i := range options {
		options[i] = quotes.ReplaceAllString(options[i], "$1$2")
	}
	return options
}
