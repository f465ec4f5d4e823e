package worker

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
	"odradek/connect/internal/herder"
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

	// Logger defaults to slog.Default.
	Logger *slog.Logger

	foreground bool
}

const (
	groupDefault          = "odradek-connect"
	sessionTimeoutDefault = 10 * time.Second
)

var topicName = regexp.MustCompile(`^[a-zA-Z0-9._-]{1,249}$`)

func (c *Config) setDefaults() {
	host, _ := os.Hostname() // if this fails, check requires an explicit ID
	c.ID = cmp.Or(c.ID, host)
	c.Group = cmp.Or(c.Group, groupDefault)
	c.ConfigTopic = cmp.Or(c.ConfigTopic, c.Group+"-configs")
	c.OffsetTopic = cmp.Or(c.OffsetTopic, c.Group+"-offsets")
	c.StatusTopic = cmp.Or(c.StatusTopic, c.Group+"-status")
	c.SessionTimeout = cmp.Or(c.SessionTimeout, sessionTimeoutDefault)
	c.Logger = cmp.Or(c.Logger, slog.Default())
	c.ClientOptions = slices.Clip(c.ClientOptions) // tasks append to it concurrently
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

// isInternal reports whether a topic stores the state of this group or of a default group.
// topics.regex must not match such a topic by accident, because configs can contain passwords.
func (c *Config) isInternal(topic string) bool {
	for _, group := range []string{c.Group, groupDefault, foregroundGroup} {
		if topic == group+"-configs" || topic == group+"-status" ||
			strings.HasPrefix(topic, group+"-offsets") {
			return true
		}
	}
	return topic == c.ConfigTopic || topic == c.OffsetTopic || topic == c.StatusTopic
}

func (c *Config) layout() herder.Layout {
	return herder.Layout{Group: c.Group, ConfigTopic: c.ConfigTopic, OffsetTopic: c.OffsetTopic,
		StatusTopic: c.StatusTopic, ReplicationFactor: c.ReplicationFactor, Foreground: c.foreground}
}
