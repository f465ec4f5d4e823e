package javaconfig

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"odradek/connect"
)

const overridePolicy = "connector.client.config.override.policy"

var workerTuning = slices.Concat(
	Ignored("Plugins are compiled in.", "plugin.path plugin.discovery"),
	Ignored("Offsets commit continuously, in transactions and as JSON.", `
		offset.flush.* exactly.once.source.support internal.key.converter* internal.value.converter*`),
	Ignored("The worker chooses the layout of its topics.",
		"config.storage.* offset.storage.* status.storage.* topic.tracking.*"),
	Ignored("Workers coordinate only through the cluster.", `
		connect.protocol rebalance.timeout.ms scheduled.rebalance.max.delay.ms worker.sync.timeout.ms
		worker.unsync.backoff.ms inter.worker.* task.shutdown.graceful.timeout.ms rest.advertised.*`),
	Ignored("The API has one listener, fixed headers and no cross-origin access.",
		"admin.listeners* access.control.* response.http.headers.config"),
	Ignored("It configures other software.", "log4j.* zookeeper.* schema.registry.url cluster"))

const replicationFactors = `config.storage.replication.factor offset.storage.replication.factor
	status.storage.replication.factor`

// WorkerSettings classifies the keys of a worker. The first declaration of a name applies.
var WorkerSettings = slices.Concat(
	[]connect.Setting{
		{Name: "group.id", Doc: "The worker group, as with --group. connect run appends -run to it."},
		{Name: "config.storage.topic",
			Doc: "The workers' topic of connectors, by default GROUP-configs."},
		{Name: "offset.storage.topic",
			Doc: "The workers' topic of source offsets, by default GROUP-offsets. Existing sources " +
				"halt if it changes. connect run has its own topics, and takes offsets over from this one."},
		{Name: "status.storage.topic",
			Doc: "The workers' topic of statuses, by default GROUP-status."},
		{Name: "offset.storage.file.filename",
			Doc: "The offsets of a Java standalone worker. A source imports them if it has none in " +
				"the cluster. The file is never written."},
		{Name: "config.providers", Prefix: true,
			Doc: "Other names for Kafka's file, directory and environment providers. One with " +
				"allowed.paths or allowlist.pattern reads what that allows, regardless of the --allow " +
				"flags."},
	},
	like(connect.Setting{Type: connect.Short,
		Doc: "The largest of the three replication factors applies to all internal topics."},
		replicationFactors),
	[]connect.Setting{
		{Name: "session.timeout.ms", Type: connect.Int,
			Doc: "How long a worker may be silent before it loses its tasks, as with --session-timeout."},
		{Name: overridePolicy, Default: "All", Values: []string{"All", "None", "Principal"},
			Doc: "None and Principal reject connectors that have client overrides."},
	},
	// The program that starts the worker opens the connections and the listener.
	like(connect.Setting{Doc: "The connection, as in --command-config. A copy with the prefix " +
		"producer., consumer. or admin. must have the same value."},
		connectionKeys),
	like(connect.Setting{Doc: "The address of the REST API, which has one listener. connect run has " +
		"none."},
		"listeners rest.host.name rest.port"),
	[]connect.Setting{
		{Name: "listeners.https.", Prefix: true,
			Doc: "The ssl.* settings of an HTTPS listener. Without them, it uses those of the connection."},
		{Name: "rest.extension.classes",
			Doc: "Java extensions do not run, so the worker requires --api-users in their place."},
	},
	Ignored("Kafka also ignores it in a worker's file.", `producer.override.* consumer.override.*
		admin.override.* errors.* tasks.max topic.creation.* auto.create.topics.enable schemas.enable
		schema.enable replication.factor worker.id debug`),
	workerTuning, clientTuning, misplaced, perClient("", clientTuning, misplaced, clientBehavior))

// Worker holds the settings of a worker properties file. Missing ones are zero.
type Worker struct {
	Group                                 string
	ConfigTopic, OffsetTopic, StatusTopic string
	ReplicationFactor                     int16
	SessionTimeout                        time.Duration
	// OffsetFile has the offsets of a Java standalone worker.
	OffsetFile string
	// Defaults are settings for all connectors, named as in a connector's config.
	Defaults        map[string]string
	ForbidOverrides bool
	// Ignored has the sorted keys that have no effect.
	Ignored []string
}

// ParseWorker interprets a worker's properties. The error joins a *connect.SettingError for each
// invalid key.
func ParseWorker(values map[string]string) (Worker, error) {
	defaults, own := map[string]string{}, map[string]string{}
	var problems []error
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if name, ok := connectorSetting(key); ok {
			defaults[name] = values[key]
		} else if shared, ok := connectionSetting(key); !ok {
			own[key] = values[key]
		} else if !sameConnection(values, key, shared) {
			problems = append(problems, &connect.SettingError{Name: key, Message: "all clients of " +
				"a worker use the same cluster and credentials; give " + shared + " the same value"})
		}
	}
	c, err := connect.NewConfig(WorkerSettings, own)
	w := Worker{Group: c.String("group.id"), ConfigTopic: c.String("config.storage.topic"),
		OffsetTopic: c.String("offset.storage.topic"), StatusTopic: c.String("status.storage.topic"),
		SessionTimeout: c.Duration("session.timeout.ms"), Defaults: defaults, Ignored: c.Ignored(),
		OffsetFile:      c.String("offset.storage.file.filename"),
		ForbidOverrides: c.String(overridePolicy) != "All"}
	for name := range strings.FieldsSeq(replicationFactors) {
		w.ReplicationFactor = max(w.ReplicationFactor, int16(c.Int(name)))
	}
	return w, errors.Join(append(problems, err)...)
}

// connectorSetting returns the setting of connectors for which a worker's key is the default.
func connectorSetting(key string) (name string, ok bool) {
	first, rest, _ := strings.Cut(key, ".")
	switch first {
	case "key", "value", "header":
		return key, strings.HasPrefix(rest+".", "converter.")
	case "topic":
		return key, rest == "creation.enable"
	}
	return first + "." + override + rest, slices.Contains(overridable[first+"."], rest)
}

// connectionSetting removes the client's prefix from a key such as producer.sasl.mechanism.
func connectionSetting(key string) (shared string, ok bool) {
	first, shared, _ := strings.Cut(key, ".")
	matches := func(s connect.Setting) bool { return strings.HasPrefix(shared, s.Name) }
	return shared, slices.Contains(clients, first+".") &&
		slices.ContainsFunc(like(connect.Setting{}, connectionKeys), matches)
}

// sameConnection reports whether two keys have the same value, apart from the amount of white
// space, which differs between JAAS configs that span lines.
func sameConnection(values map[string]string, key, shared string) bool {
	want, given := values[shared]
	if !given {
		want = map[string]string{"security.protocol": "PLAINTEXT",
			"ssl.endpoint.identification.algorithm": "https"}[shared]
	}
	return slices.Equal(strings.Fields(values[key]), strings.Fields(want))
}
