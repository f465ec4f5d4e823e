package migrate

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker"
	"odradek/client/admin"
	"odradek/core/acl"
	"odradek/core/metadata/config"
	"odradek/dev/testkit/script"
)

const nodeSettings = `node.id=1
process.roles=broker,controller
listeners=PLAINTEXT://a:9092,CONTROLLER://a:9093
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,APP:SASL_PLAINTEXT
controller.quorum.voters=1@a:9093,2@b:9093,3@c:9093
`

// fixture is node 1 of a healthy three-node Kafka 3.9 cluster with one topic.
type fixture struct {
	*checker
	t   *testing.T
	dir string
}

func newFixture(t *testing.T) fixture {
	all := []int32{1, 2, 3}
	k := &cluster{features: map[string]admin.Feature{admin.MetadataVersion: {Level: 21, Max: 21}},
		topics: kadm.ResourceConfigs{{Name: "a"}},
		health: admin.HealthOf(&kadm.Metadata{Cluster: "prod",
			Brokers: kadm.BrokerDetails{{NodeID: 1}, {NodeID: 2}, {NodeID: 3}},
			Topics: kadm.TopicDetails{"a": {Topic: "a",
				Partitions: kadm.PartitionDetails{0: {Leader: 1, Replicas: all, ISR: all}}}}})}
	q := &admin.QuorumState{}
	for _, id := range all {
		k.brokers = append(k.brokers, &runningBroker{id: id, features: k.features})
		q.CurrentVoters = append(q.CurrentVoters,
			kmsg.DescribeQuorumResponseTopicPartitionReplicaState{ReplicaID: id})
	}
	k.health.Quorum.State = q
	f := fixture{&checker{cluster: k}, t, t.TempDir()}
	f.checkOptions = checkOptions{Progress: func(string) {}, Explain: error.Error,
		Sources: &config.Sources{FileName: "file", File: nodeSettings + "log.dirs=" + f.dir + "\n"}}
	f.apply("meta version=1")
	f.apply("magic __cluster_metadata-0=2")
	return f
}

// apply makes one change to the fixture, written as "PLACE NAME=VALUE". PLACE selects what to
// change, such as "file" for the node's settings or "topic" for a topic config.
func (f fixture) apply(change string) {
	place, pair, _ := strings.Cut(change, " ")
	name, value, _ := strings.Cut(pair, "=")
	number, _ := strconv.Atoi(value) // 0 if the value is not a number
	set := func(configs *[]kadm.Config, source kmsg.ConfigSource) {
		*configs = append(*configs, kadm.Config{Key: name, Value: &value, Source: source})
	}
	switch b := f.cluster.brokers[0]; place {
	case "file":
		f.Sources.File += strings.ReplaceAll(pair, "DIR", f.dir) + "\n"
	case "static":
		set(&b.configs, kmsg.ConfigSourceStaticBrokerConfig)
	case "dynamic":
		set(&b.configs, kmsg.ConfigSourceDynamicBrokerConfig)
	case "topic":
		set(&f.cluster.topics[0].Configs, kmsg.ConfigSourceDynamicTopicConfig)
	case "odradek":
		for _, b := range f.cluster.brokers {
			b.configs = append(b.configs, kadm.Config{Key: config.FlushPolicy, Value: new("durable")})
		}
	case "acl":
		f.cluster.acls = append(f.cluster.acls, acl.Entry{Host: value})
	case "denied":
		f.cluster.topics[0].Err = kerr.TopicAuthorizationFailed
	case "feature":
		f.cluster.features[name] = admin.Feature{Level: int16(number), Max: int16(number)}
	case "replica":
		b.dirs = kadm.DescribedLogDirs{value: {
			Topics: kadm.DescribedLogDirTopics{name: {0: {Topic: name, Dir: value}}}}}
	case "meta":
		f.write("meta.properties",
			"version=1\nnode.id=1\ncluster.id=prod\ndirectory.id=bp0hZPy0S1WBGMK3fojYxw\n"+pair)
	case "voters":
		q := f.cluster.health.Quorum.State
		q.CurrentVoters = q.CurrentVoters[:number]
	case "kerberos":
		f.kerberize(name, int32(number))
	case "krb5.conf":
		f.write("krb5.conf", "[libdefaults]\n"+pair+"\n")
	case "magic":
		f.write(name+"/00000000000000000000.log", strings.Repeat("x", 16)+string(rune(number)))
	}
}

// kerberize puts GSSAPI on the controller listener. The keytab has one key, for the given
// principal and encryption type; the node's principal is kafka/a.
func (f fixture) kerberize(principal string, enctype int32) {
	keys := keytab.New()
	err := keys.AddEntry(principal, "A.TEST", "password", time.Unix(1, 0), 1, enctype)
	data, marshalErr := keys.Marshal()
	if err := errors.Join(err, marshalErr); err != nil {
		f.t.Fatal(err)
	}
	f.write("keytab", string(data))
	f.apply("krb5.conf default_realm=A.TEST")
	f.Sources.JAAS = config.JAASFile{Name: "jaas",
		Properties: map[string]string{"java.security.krb5.conf": f.dir + "/krb5.conf"},
		Text: `KafkaServer { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true
			serviceName=kafka principal="kafka/a" keyTab="` + f.dir + `/keytab"; };`}
	f.apply("file listener.security.protocol.map=CONTROLLER:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT")
}

func (f fixture) write(name, text string) {
	path := filepath.Join(f.dir, name)
	err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600))
	if err != nil {
		f.t.Fatal(err)
	}
}

// TestFindings applies the changes on each "$" line, and prints the findings that are not ok.
func TestFindings(t *testing.T) {
	format := script.Format{Prompt: "$ "}
	script.Run(t, "testdata/*.txt", format, func(t *testing.T, commands script.Commands) {
		for c := range commands {
			f := newFixture(t)
			for change := range strings.SplitSeq(c.Text, " & ") {
				f.apply(change)
			}
			for _, found := range f.evaluate() {
				if found.Status != statusOK {
					c.Printf("  %s: %s", found.Status, strings.ReplaceAll(found.Summary, f.dir, "DIR"))
				}
			}
		}
	})
}

func TestEverySupportedMetadataVersionHasAName(t *testing.T) {
	for _, f := range broker.Features() {
		for level := f.Min; f.Name == admin.MetadataVersion && level <= f.Max; level++ {
			if got, _ := admin.ParseLevel(f.Name, admin.LevelName(f.Name, level)); got != level {
				t.Errorf("the name of level %d is parsed as %d", level, got)
			}
		}
	}
}
