package checks

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"odradek/core/metadata/config"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// CheckNodeSettings checks how each node parses valid, unusual and invalid settings.
func CheckNodeSettings(r *harness.Run) {
	for _, n := range r.Cluster.All {
		checkSources(n)
		checkOddSettings(n)
	}
}

// checkSources checks that the broker has the settings that it was given.
func checkSources(n *harness.Node) {
	plain, _, err := config.Load(config.Sources{Flags: n.Run.Shape.Settings})
	if err != nil {
		n.Fail("settings accepted from mixed sources are rejected as flags: %v", err)
		return
	}
	for _, want := range plain.Entries() {
		if !slices.Contains(n.Static.Entries(), want) {
			n.Fail("it was given %s=%s, and has another value", want.Name, want.Value)
		}
	}
}

// In some runs the node's settings parser is given invalid and unusual settings. It must reject
// each invalid setting with an error that names it, and parse the unusual ones correctly.

// One out of wrongSettingsOneIn runs checks invalid and unusual settings.
const wrongSettingsOneIn = 4

// settingCase is a setting and its expected value; want is "" if it must be rejected.
type settingCase struct{ name, value, want string }

// withoutEffect marks an Apache Kafka setting that is accepted and ignored.
const withoutEffect = "nothing"

// oddListeners lists unusual and invalid listener addresses.
func oddListeners() []settingCase {
	const advertised = config.AdvertisedListeners
	return []settingCase{
		{config.Listeners, "localhost:9092", ""},
		{config.Listeners, "PLAINTEXT://localhost", ""},
		{config.Listeners, "PLAINTEXT://localhost:kafka", ""},
		{config.Listeners, "PLAINTEXT://::1:9092", ""},
		{config.Listeners, "PLAINTEXT://[localhost]:9092", ""},
		{config.Listeners, "PLAINTEXT://a host:9092", ""},
		{config.Listeners, "PLAINTEXT://a:1,plaintext://b:2", ""},
		{config.Listeners, "PLAINTEXT://a:1,TOO://a:1\n" + config.ListenerProtocolMap +
			"=PLAINTEXT:PLAINTEXT,TOO:PLAINTEXT", ""},
		{config.Listeners, "CONTROLLER://localhost:9093", ""},
		{advertised, "OTHER://localhost:9092", ""},
		{advertised, "PLAINTEXT://0.0.0.0:9092", ""},
		{config.ListenerProtocolMap, "PLAINTEXT", ""},
		{config.ListenerProtocolMap, "PLAINTEXT:TLS", ""},
		{config.ListenerProtocolMap, "OTHER:PLAINTEXT", ""},
		{config.LogDirs, "/one,/one/", ""},
		{config.Listeners, "plaintext://[::1]:9092", "plaintext://[::1]:9092"},
		{advertised, "PLAINTEXT://example.com:9092", "PLAINTEXT://example.com:9092"},
	}
}

// oddClusters lists cluster settings, most of them inconsistent. A value may span several lines.
func oddClusters() []settingCase {
	const two = "1@a:9093,2@b:9093"
	const listens = "\nlisteners=PLAINTEXT://a:9092,CONTROLLER://a:9093"
	const cluster = "\n" + config.QuorumVoters + "=" + two + listens
	return []settingCase{
		{config.QuorumVoters, "a:9093,b:9093", ""},
		{config.QuorumVoters, "1@a:9093,1@b:9093", ""},
		{config.QuorumVoters, "1@a:9093,2@b", ""},
		{config.QuorumVoters, "8@a:9093,9@b:9093" + listens, ""},
		{config.BrokerSessionMs, "1\n" + config.QuorumVoters + "=" + two + listens, ""},
		{config.ControllerListenerNames, "OTHER\n" + config.QuorumVoters + "=" + two, ""},
		{config.QuorumBootstrap, "a:9093,b" + listens, ""},
		{config.InterBrokerListener, "OTHER" + cluster, ""},
		{config.ListenerProtocolMap, "PLAINTEXT:PLAINTEXT,CONTROLLER:TLS\n" +
			config.ControllerListenerNames + "=CONTROLLER" + cluster, ""},
		{config.AdvertisedListeners, "PLAINTEXT://a" + cluster, ""},
		{config.Listeners, "CONTROLLER://a\n" + config.QuorumVoters + "=" + two, ""},
		{config.InterBrokerListener, "PLAINTEXT" + cluster, "PLAINTEXT"},
		{config.AdvertisedListeners, "PLAINTEXT://a:1,CONTROLLER://b:2" + cluster,
			"PLAINTEXT://a:1,CONTROLLER://b:2"},
		{config.QuorumVoters,
			two + "\nlisteners=PLAINTEXT://0.0.0.0:9092,CONTROLLER://0.0.0.0:9093", two},
		{config.QuorumBootstrap, "a:9093", withoutEffect},
		{config.QuorumVoters, two + listens, two},
		{config.QuorumBootstrap, "a:9093,[::1]:9093" + listens, "a:9093,[::1]:9093"},
	}
}

// oddTimes lists settings that are in range but conflict with other settings.
func oddTimes() []settingCase {
	const ratio = "log.cleaner.min.cleanable.ratio"
	return []settingCase{
		{"log.roll.ms", "0", ""}, {"log.retention.ms", "0", ""}, {"log.retention.minutes", "0", ""},
		{config.CleanerDedupeBufferSize, "1", ""}, {config.MaxConnectionsPerIP, "0", ""},
		{config.ConsumerSessionTimeoutMs, "1", ""}, {config.GroupRebalanceProtocols, "consumer", ""},
		{config.NodeID, `\u12`, ""}, {config.NodeID, `\u12xy`, ""}, {config.NodeID, `\u0037\t`, "7"},
		{config.NodeID, `\f7\r\n`, "7"}, {config.NodeID, `7\`, "7"}, {config.LogDir, "", ""},
		{config.GroupRebalanceProtocols, "", ""},
		{config.GroupRebalanceProtocols, "classic,share", "classic,share"},
		{config.CleanerIOBytesPerSecond, "1e20", "1.0E20"},
		{ratio, "-0.5", ""}, {ratio, "1.5", ""}, {ratio, "5e-1", "0.5"},
	}
}

// oddNames lists unknown and alternative setting names.
func oddNames() []settingCase {
	return []settingCase{
		{"num.partitons", "3", ""}, {"retention.ms", "1", ""}, {config.GroupSessionTimeoutMs, "1", ""},
		{"what.nobody.has.ever.heard.of", "1", ""}, {"authorizer.class.name", "kafka.Authorizer", ""},
		{"a" + strings.Repeat(".name", 30), "1", ""}, {"leader.replication.throttled.replicas", "*", ""},
		{"num.io.threads", "8", withoutEffect}, {"socket.any", "8", withoutEffect},
		{"unstable.api.versions.enable", "false", withoutEffect},
	}
}

// drawOdd chooses a setting with a value just inside or outside its range.
func drawOdd(draw *chance.Stream) settingCase {
	all := config.General()
	d := &all[draw.Below(uint64(len(all)))]
	r := d.Range()
	switch d.Type {
	case config.Boolean:
		return []settingCase{{d.Name, "yes", ""}, {d.Name, " TRUE ", "true"}}[draw.Below(2)]
	case config.Double:
		return []settingCase{{d.Name, "half", ""}, {d.Name, "1e", ""}}[draw.Below(2)]
	case config.Int, config.Long, config.Short:
		switch {
		case draw.OneIn(3):
			return settingCase{d.Name, "many", ""}
		case r.Low > math.MinInt64 && r.Or != r.Low-1:
			return settingCase{d.Name, fmt.Sprint(r.Low - 1), ""}
		}
		return settingCase{d.Name, "9223372036854775808", ""}
	}
	if len(r.Texts) > 0 {
		return settingCase{d.Name, "nothing of that", ""}
	}
	return settingCase{config.NodeID, " 7 ", "7"}
}

// checkOddSettings checks how a node parses invalid and unusual settings, one at a time.
func checkOddSettings(n *harness.Node) {
	draw := chance.New(n.Run.Shape.Seed, "odd settings")
	if !draw.OneIn(wrongSettingsOneIn) {
		return
	}
	for _, odd := range slices.Concat(oddListeners(), oddClusters(), oddTimes(), oddNames(),
		[]settingCase{drawOdd(&draw), drawOdd(&draw), drawOdd(&draw), drawOdd(&draw)}) {
		if problem := odd.check(); problem != "" {
			n.Fail("given %s=%s, %s", odd.name, odd.value, problem)
		}
	}
}

// check describes how a node mishandles the setting, or returns "".
func (o *settingCase) check() string {
	static, _, err := config.Load(config.Sources{FileName: "server.properties",
		File: o.name + "=" + o.value})
	switch {
	case o.want == "" && err == nil:
		return "the node started, want a startup error"
	case o.want == "" && !strings.Contains(err.Error(), o.name) &&
		// a syntax error names the line instead
		!strings.Contains(err.Error(), "server.properties: line 1: "):
		return fmt.Sprintf("the startup error does not name the cause: %v", err)
	case o.want == "", o.want == withoutEffect && err == nil:
		return ""
	case err != nil:
		return fmt.Sprintf("the node failed to start: %v", err)
	}
	if value, _ := static.Get(o.name); value != o.want {
		return fmt.Sprintf("the node parsed it as %q", value)
	}
	return ""
}
