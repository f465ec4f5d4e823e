package serve

import (
	"cmp"
	"net/url"
	"os"
	"regexp"
	"strings"

	"odradek/cmd/odradek/internal/textfile"
	"odradek/core/metadata/config"
)

// jaasProperty is the Java system property that names a JAAS file.
const jaasProperty = "java.security.auth.login.config"

// javaOptionVariables hold options for Kafka's start script and the JVM, in order of increasing
// precedence.
var javaOptionVariables = []string{"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "KAFKA_HEAP_OPTS",
	"KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_JMX_OPTS", "KAFKA_LOG4J_OPTS", "KAFKA_OPTS", "EXTRA_ARGS",
	"_JAVA_OPTIONS"}

// readJAASFile reads the JAAS file named by the Java options in the environment, if any.
func readJAASFile(environment []string) config.JAASFile {
	file := config.JAASFile{Properties: javaProperties(environment)}
	// Java also accepts -Dname==path, meaning "use only this file". Strip the extra equals sign.
	name := strings.TrimPrefix(file.Properties[jaasProperty], "=")
	if file.Name, file.Err = config.ExpandProperties(name, file.Properties); file.Name == "" {
		return file
	}
	if location, err := url.Parse(file.Name); err == nil && location.Scheme == "file" {
		file.Name = cmp.Or(location.Path, location.Opaque)
	}
	file.Text, _, file.Err = textfile.Read(nil, file.Name, textfile.ConfigBytesMax)
	return file
}

// javaProperties returns the system properties that a JVM would have. If -Dname=value repeats a
// name, the last value wins.
func javaProperties(environment []string) map[string]string {
	properties := map[string]string{"file.separator": "/"}
	if home, err := os.UserHomeDir(); err == nil {
		properties["user.home"] = home
	}
	if directory, err := os.Getwd(); err == nil {
		properties["user.dir"] = directory
	}
	variables := map[string]string{}
	for _, pair := range environment {
		name, value, _ := strings.Cut(pair, "=")
		variables[name] = value
	}
	for _, variable := range javaOptionVariables {
		for _, option := range splitJavaOptions(variable, variables[variable]) {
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
	const quoted = `"([^"]*)"|'([^']*)'`
	options := regexp.MustCompile(`(?:`+quoted+`|\S)+`).FindAllString(value, -1)
	quotes := regexp.MustCompile(quoted)
	for i := range options {
		options[i] = quotes.ReplaceAllString(options[i], "$1$2")
	}
	return options
}
