package controller_test

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/internal/base/script"
)

// A transcript in testdata is a conversation: blocks parted by blank lines, each
// a request as words and then, line by line,
//
//	kafka: what Apache Kafka 4.3 answered
//	ours:  what we answer, only where that is something else; the block then has
//	       a comment beginning "# differs:" that says why
//	log:   the records we write
//
// Lines of an answer are sorted, and ids are called after the topic they were
// given to, so that both can be compared. The first lines may be "node NAME=VALUE"
// for settings the node is started with, and "brokers N".
//
//	go test ./controller -run Transcripts -rewrite            writes ours: and log:
//	go test ./controller -run Transcripts/NAME -rewrite -kafka HOST:PORT   writes kafka:
//
// The second wants a broker of node.id 1 with those settings, and deletes all of
// its topics and dynamic settings first.
var kafkaAddr = flag.String("kafka", "", "an Apache Kafka that writes its side of them")

// block is the lines of one request. Its output follows the last line.
type block []*script.Command

func parseBlocks(commands script.Commands) (blocks []block) {
	for c := range commands {
		if c.StartsBlock {
			blocks = append(blocks, nil)
		}
		blocks[len(blocks)-1] = append(blocks[len(blocks)-1], c)
	}
	return blocks
}

const kafkaPrefix, oursPrefix, logPrefix = "kafka: ", "ours:  ", "log:   "

// recorded returns the block's lines in the file that have the prefix, without it.
func (b block) recorded(prefix string) (lines []string) {
	for _, line := range b[len(b)-1].Expected {
		if text, ok := strings.CutPrefix(line, prefix); ok {
			lines = append(lines, text)
		}
	}
	return lines
}

func (b block) print(prefix string, lines ...string) {
	for _, line := range lines {
		b[len(b)-1].Printf("%s%s", prefix, line)
	}
}

// saysWhy reports whether a comment explains a difference.
func (b block) saysWhy() bool {
	return slices.ContainsFunc(b, func(c *script.Command) bool {
		return slices.ContainsFunc(c.Comments, func(line string) bool {
			return strings.HasPrefix(line, "# differs:")
		})
	})
}

func TestTranscripts(t *testing.T) {
	format := script.Format{Prefixes: []string{kafkaPrefix, oursPrefix, logPrefix}}
	script.Run(t, "testdata/*.txt", format, func(t *testing.T, commands script.Commands) {
		blocks := parseBlocks(commands)
		entries, brokers := settings(blocks[0])
		if *kafkaAddr != "" {
			askKafka(t, blocks)
			return
		}
		n := newNode(t, entries...)
		n.addBrokers(t, brokers)
		askOurselves(t, n, blocks)
	})
}

// settings are the "node" lines of the first block.
func settings(b block) (entries []config.Entry, brokers int) {
	brokers = 1
	for _, c := range b {
		switch c.Name {
		case "node":
			for name, value := range c.Options() {
				entries = append(entries, config.Entry{Name: name, Value: value})
			}
		case "brokers":
			brokers = c.Int(0)
		}
	}
	return entries, brokers
}

// askOurselves fills in our side of every block.
func askOurselves(t *testing.T, n *node, blocks []block) {
	ids := newIDs()
	for _, b := range blocks {
		request := parseRequest(ids, b)
		if request == nil {
			continue
		}
		records, response := n.decide(t, request)
		kafkas, ours := b.recorded(kafkaPrefix), sayResponse(ids, overTheWire(t, response))
		b.print(kafkaPrefix, kafkas...)
		if !slices.Equal(kafkas, ours) {
			b.print(oursPrefix, ours...)
			if len(ours) > 0 && !b.saysWhy() {
				t.Errorf("%s: the response differs from Kafka's without a \"# differs:\" comment", b[0])
			}
		}
		for _, entry := range records {
			b.print(logPrefix, sayRecord(ids, entry))
		}
		n.apply(t, records)
	}
}

// addBrokers registers brokers 2 to count.
func (n *node) addBrokers(t testing.TB, count int) {
	for id := 2; id <= count; id++ {
		n.apply(t, controller.RegisterBroker(n.view, controller.Registration{
			BrokerID: kafka.BrokerID(id), LogDir: record.UUID{byte(id)}, Listeners: plaintext()},
			n.next, &n.random))
	}
	n.unfence(t, count)
}

// unfence has brokers 1 to count be there: each that starts alone takes the others for gone.
func (n *node) unfence(t testing.TB, count int) {
	for id := 1; id <= count; id++ {
		n.apply(t, []record.Record{&record.BrokerRegistrationChangeRecord{BrokerID: kafka.BrokerID(id),
			BrokerEpoch: n.view.Image.Broker(kafka.BrokerID(id)).Epoch, Fenced: record.Clear}})
	}
}

// decide answers a request as the broker does that has the controller.
func (n *node) decide(t testing.TB, request kmsg.Request) ([]record.Record, kmsg.Response) {
	t.Helper()
	for _, decision := range controller.Decisions() {
		if decision.Key == request.Key() {
			return decision.Decide(n.view, client(), request)
		}
	}
	switch r := request.(type) {
	case *kmsg.DescribeConfigsRequest:
		return nil, controller.DescribeConfigs(n.view, client(), r)
	case *kmsg.ListConfigResourcesRequest:
		return nil, controller.ListConfigResources(n.view, client(), r)
	case *kmsg.DescribeClusterRequest:
		return nil, controller.DescribeCluster(n.view, client(), r)
	case *kmsg.MetadataRequest:
		return n.autoCreate(t, r)
	case *kmsg.DescribeTopicPartitionsRequest:
		return nil, controller.DescribeTopicPartitions(n.view, client(), r)
	}
	t.Fatalf("nobody answers %T", request)
	return nil, nil
}

// autoCreate answers a request for topics that do not exist, as a broker does.
func (n *node) autoCreate(t testing.TB,
	request *kmsg.MetadataRequest) ([]record.Record, kmsg.Response) {
	t.Helper()
	response := request.ResponseKind().(*kmsg.MetadataResponse)
	var names []string
	for _, topic := range request.Topics {
		if n.view.Image.Topic(*topic.Topic) != nil {
			t.Fatalf("%s exists: that is not for this package to answer", *topic.Topic)
		}
		names = append(names, *topic.Topic)
	}
	records, codes := n.autoCreateTopics(names, request.AllowAutoTopicCreation)
	for i, name := range names {
		topic := kmsg.NewMetadataResponseTopic()
		topic.Topic, topic.ErrorCode = &name, int16(codes[i])
		topic.IsInternal = controller.IsInternal(name)
		response.Topics = append(response.Topics, topic)
	}
	return records, response
}

// overTheWire is what is left of a response in the version of its request.
func overTheWire(t testing.TB, response kmsg.Response) kmsg.Response {
	t.Helper()
	if response == nil {
		return nil
	}
	read := response.RequestKind().ResponseKind()
	read.SetVersion(response.GetVersion())
	if err := read.ReadFrom(response.AppendTo(nil)); err != nil {
		t.Fatal(err)
	}
	return read
}

// autoCreateTopics has topics created that were asked for in vain.
func (n *node) autoCreateTopics(names []string, allowed bool) ([]record.Record,
	[]kafka.ErrorCode) {
	creation := controller.NewAutoCreation(n.view, names, allowed)
	if creation.Request == nil {
		return nil, creation.Codes
	}
	records, response := controller.CreateTopics(n.view, client(), creation.Request)
	creation.Answered(response)
	return records, creation.Codes
}

// ids gives topic ids the names of their topics, and back.
type ids struct {
	byID   map[[16]byte]string
	byName map[string][16]byte
}

func newIDs() *ids {
	return &ids{map[[16]byte]string{{}: "-"}, map[string][16]byte{"-": {}}}
}

// learn notes the id of a topic that was made. A name that comes again gets a
// number.
func (i *ids) learn(name string, id [16]byte) {
	if _, known := i.byID[id]; known {
		return
	}
	label := name
	for n := 2; ; n++ {
		if _, taken := i.byName[label]; !taken {
			break
		}
		label = fmt.Sprintf("%s#%d", name, n)
	}
	i.byID[id], i.byName[label] = label, id
}

func (i *ids) name(id [16]byte) string {
	if name, ok := i.byID[id]; ok {
		return "<" + name + ">"
	}
	return "<unknown>"
}
