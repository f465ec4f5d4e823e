package worker

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/connectapi"
	"odradek/connect"
	"odradek/connect/internal/herder"
	"odradek/connect/internal/javaconfig"
)

// Config configures a worker. Plugins and ClientOptions are required.
type Config struct {
	// Plugins are the available connectors. All workers of a group need the same ones.
	Plugins []connect.Plugin
	// ClientOptions name the seed brokers, and set TLS and SASL.
	ClientOptions []kgo.Opt

	// Group names the workers that share connectors. The default is "odradek-connect", or
	// "odradek-connect-run" for RunConnector. It is the prefix of all transactional IDs.
	Group string
	// ID is unique in the group. A worker that restarts with the same ID resumes its tasks at
	// once, and ends any other process with that ID. The default is the host name.
	ID string
	// The internal topics are created if necessary. By default their names are Group followed by
	// "-configs", "-offsets" and "-status". RunConnector also appends the connector's name to the
	// default OffsetTopic.
	ConfigTopic, OffsetTopic, StatusTopic string
	// ReplicationFactor applies to the internal topics. The default is the number of brokers, up to 3;
	// with a single broker, it is that broker's default.
	ReplicationFactor int16
	// SessionTimeout is the time after which a silent worker loses its tasks. The default is 10 s.
	SessionTimeout time.Duration

	// Access confines the files and hosts that connectors use.
	Access connect.Access
	// SecretDirs are the directories that ${file:PATH:KEY} and ${directory:PATH:FILE} may read.
	SecretDirs []string
	// SecretVariables are the variables that ${env:NAME} may read. A * matches any characters.
	SecretVariables []string

	// Properties are the settings of a Kafka Connect worker, with references resolved. They supply
	// the defaults of the fields above and of connectors' settings. RunConnector appends "-run" to
	// group.id, and uses the storage topics only to take connectors over. The caller applies the
	// settings of connections and listeners.
	Properties map[string]string

	// Logger defaults to slog.Default.
	Logger *slog.Logger
	// Metrics, if set, receives the state of the tasks. Serve creates one by default.
	Metrics *Metrics
	// Files are the arguments that give `odradek connect offsets` the settings of a run, such as
	// "orders.json". Remedies quote them. The default is the connector's name.
	Files string

	foreground bool
	properties javaconfig.Worker
	// The peers are the groups from which a connector is taken over.
	peerWorkers []herder.Layout
	peerRuns    []string
}

const (
	groupDefault          = "odradek-connect"
	sessionTimeoutDefault = 10 * time.Second
)

var topicName = regexp.MustCompile(`^[a-zA-Z0-9._-]{1,249}$`)

func (c *Config) setDefaults() {
	if file := c.properties; !c.foreground {
		c.Group = cmp.Or(c.Group, file.Group, groupDefault)
		c.ConfigTopic = cmp.Or(c.ConfigTopic, file.ConfigTopic)
		c.OffsetTopic = cmp.Or(c.OffsetTopic, file.OffsetTopic)
		c.StatusTopic = cmp.Or(c.StatusTopic, file.StatusTopic)
		c.peerRuns = slices.Compact([]string{c.Group + runSuffix, foregroundGroup})
	}
	c.ReplicationFactor = cmp.Or(c.ReplicationFactor, c.properties.ReplicationFactor)
	host, _ := os.Hostname() // if this fails, check requires an explicit ID
	c.ID = cmp.Or(c.ID, host)
	c.ConfigTopic = cmp.Or(c.ConfigTopic, c.Group+"-configs")
	c.OffsetTopic = cmp.Or(c.OffsetTopic, c.Group+"-offsets")
	c.StatusTopic = cmp.Or(c.StatusTopic, c.Group+"-status")
	c.SessionTimeout = cmp.Or(c.SessionTimeout, c.properties.SessionTimeout, sessionTimeoutDefault)
	c.Logger = cmp.Or(c.Logger, slog.Default())
	c.ClientOptions = slices.Clip(c.ClientOptions) // tasks append to it concurrently
}

// setRunDefaults is setDefaults for a run of one connector.
func (c *Config) setRunDefaults(connector string) {
	if c.Group == "" {
		c.Group = cmp.Or(c.properties.Group, groupDefault) + runSuffix
		c.peerRuns = []string{foregroundGroup} // adding a properties file must not lose the offsets
	}
	group, paired := strings.CutSuffix(c.Group, runSuffix)
	if paired || c.properties.OffsetTopic != "" {
		workers := Config{Group: cmp.Or(c.properties.Group, group), properties: c.properties}
		workers.setDefaults()
		c.peerWorkers = []herder.Layout{workers.layout()}
	}
	c.foreground, c.ID = true, rand.Text()
	c.OffsetTopic = cmp.Or(c.OffsetTopic, runLayout(c.Group, connector).OffsetTopic)
	c.setDefaults()
}

// runSelector returns the arguments that select a run in `odradek connect offsets`, or "" on a
// worker.
func (c *Config) runSelector(connector string) string {
	if !c.foreground {
		return ""
	}
	selector := cmp.Or(c.Files, connector) + " --run"
	if c.Group != foregroundGroup {
		selector += " --group " + c.Group
	}
	return selector
}

// peers returns the places from which a connector is taken over.
func (c *Config) peers(connector string) []herder.Layout {
	all := slices.Clone(c.peerWorkers)
	for _, group := range c.peerRuns {
		if group != c.Group {
			all = append(all, runLayout(group, connector),
				separateLayout(group, connector))
		}
	}
	return all
}

func (c *Config) check() error {
	switch {
	case len(c.Plugins) == 0:
		return errors.New("the worker has no plugins; set Config.Plugins")
	case len(c.ClientOptions) == 0:
		return errors.New("the worker has no brokers; add kgo.SeedBrokers to Config.ClientOptions")
	case !validName(c.ID):
		return fmt.Errorf("worker ID %q %s", c.ID, nameRule)
	case c.SessionTimeout < 0:
		return errors.New("the session timeout must be positive")
	}
	topics := c.layout().Topics()
	for i, name := range topics {
		if !topicName.MatchString(name) || slices.Contains(topics[:i], name) {
			return fmt.Errorf("internal topic %q needs a name of its own, of at most 249 letters, "+
				"digits, '.', '_' and '-'; change it or the group", name)
		}
	}
	for i, p := range c.Plugins {
		sameName := func(other connect.Plugin) bool { return other.Name == p.Name }
		if p.Name == "" || (p.OpenSource == nil) == (p.OpenSink == nil) ||
			slices.ContainsFunc(c.Plugins[:i], sameName) {
			return fmt.Errorf("plugin %q needs a unique Name and either OpenSource or OpenSink", p.Name)
		}
	}
	return nil
}

// isInternal reports whether a topic stores the state of this group, a peer or a default group.
// topics.regex must not match such a topic by accident, because configs can contain passwords.
func (c *Config) isInternal(topic string) bool {
	for _, group := range append([]string{c.Group, groupDefault, foregroundGroup}, c.peerRuns...) {
		if topic == group+"-configs" || topic == group+"-status" ||
			strings.HasPrefix(topic, group+"-offsets") {
			return true
		}
	}
	has := func(l herder.Layout) bool { return slices.Contains(l.Topics(), topic) }
	return has(c.layout()) || slices.ContainsFunc(c.peerWorkers, has) ||
		topic == connectapi.SnapshotTopic
}

func (c *Config) layout() herder.Layout {
	return herder.Layout{Group: c.Group, ConfigTopic: c.ConfigTopic, OffsetTopic: c.OffsetTopic,
		StatusTopic: c.StatusTopic, ReplicationFactor: c.ReplicationFactor, Foreground: c.foreground}
}
