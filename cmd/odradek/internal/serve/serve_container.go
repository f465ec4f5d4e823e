package serve

import (
	"errors"
	"io/fs"
	"strings"

	"odradek/cmd/odradek/internal/textfile"
	"odradek/core/metadata/config"
)

// In a container a node is started as Apache Kafka's image starts one, so that compose
// files and tests written for that image go on working:
//
//	/mnt/shared/config/server.properties   settings, where somebody mounts them
//	KAFKA_...                              settings that win over the file
//	KAFKA_OPTS                             may name a JAAS file
//	CLUSTER_ID                             of a new cluster
//	/var/lib/kafka/data                    the data
//	/etc/kafka/docker/run                  what starts the node
const (
	ContainerStart  = "/etc/kafka/docker/run"
	containerConfig = "/mnt/shared/config/server.properties"
	containerData   = "/var/lib/kafka/data"
)

// containerReady is what Kafka logs when it serves. Programs that start containers wait
// for one line or the other.
const containerReady = "[BrokerLifecycleManager id=%d] The broker has been unfenced. " +
	"Transitioning from RECOVERY to RUNNING.\n" +
	"[KafkaRaftServer nodeId=%d] Kafka Server started\n"

// containerSources are the settings of a node in a container. What the image's own
// start would say is a file here: everything else wins over it.
func containerSources(environment []string, file string) (config.Sources, error) {
	sources := config.Sources{Environment: environment, FileName: file}
	text, _, err := textfile.Read(nil, file, textfile.ConfigBytesMax)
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

// containerListeners is where a node listens that is not told: at the ports that it
// advertises, or at Kafka's, at every address of the container.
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
