package serve

import (
	"errors"
	"io/fs"
	"strings"

	"odradek/cmd/internal/cli"
	"odradek/core/metadata/config"
)

// In a container, a node follows the conventions of Apache Kafka's image, so that Compose files
// and tests written for that image keep working:
//
//	/mnt/shared/config/server.properties   settings, if mounted
//	KAFKA_...                              settings that override the file
//	KAFKA_OPTS                             may name a JAAS file
//	CLUSTER_ID                             the ID of a new cluster
//	/var/lib/kafka/data                    the log directory
//	/etc/kafka/docker/run                  the entry point
const (
	ContainerStart  = "/etc/kafka/docker/run"
	containerConfig = "/mnt/shared/config/server.properties"
	containerData   = "/var/lib/kafka/data"
)

// containerReady holds the two lines that Kafka logs when it is ready. Container tools wait for one
// or the other.
const containerReady = "[BrokerLifecycleManager id=%d] The broker has been unfenced. " +
	"Transitioning from RECOVERY to RUNNING.\n" +
	"[KafkaRaftServer nodeId=%d] Kafka Server started\n"

// containerSources returns the settings of a node in a container. If no file is mounted, the
// image's defaults apply, at the lowest precedence.
func containerSources(environment []string, file string) (config.Sources, error) {
	sources := config.Sources{Environment: environment, FileName: file}
	text, _, err := cli.ReadText(nil, file, cli.ConfigBytesMax)
	switch {
	case err == nil:
		sources.File = text
	case !errors.Is(err, fs.ErrNotExist):
		return sources, err
	default:
		sources.FileName = "the container's defaults"
		sources.File = "log.dirs=" + containerData + "\nlisteners=" + containerListeners(environment)
	}
	sources.JAAS = readJAASFile(environment)
	return sources, nil
}

// containerListeners returns the default listeners: the advertised ports, or 9092, on all
// interfaces.
func containerListeners(environment []string) string {
	for _, variable := range environment {
		advertised, ok := strings.CutPrefix(variable, "KAFKA_ADVERTISED_LISTENERS=")
		if !ok {
			continue
		}
		var listeners []string
		for _, one := range strings.Split(advertised, ",") {
			name, address, _ := strings.Cut(one, "://")
			port := address[strings.LastIndexByte(address, ':')+1:]
			listeners = append(listeners, name+"://:"+port)
		}
		return strings.Join(listeners, ",")
	}
	return "PLAINTEXT://:9092"
}
