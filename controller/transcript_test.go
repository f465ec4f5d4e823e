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
	"odradek/dev/testkit/script"
)

// A transcript in testdata consists of blocks separated by blank lines. Each block is a request,
// followed by lines with these prefixes:
//
//	kafka: the response of Apache Kafka 4.4, or of 4.3 where they agree
//	ours:  Odradek's response, only if it differs; the block must then explain
//	       the difference in a comment that starts with "# differs:"
//	log:   the metadata records that Odradek writes
//
// To make responses comparable, their lines are sorted and topic IDs are replaced by topic names. A
// transcript may start with "node NAME=VALUE" lines, which configure the node, and "brokers N".
//
//	go test ./controller -run Transcripts -rewrite            writes ours: and log:
//	go test ./controller -run Transcripts/NAME -rewrite -kafka HOST:PORT   writes kafka:
//
// The second command needs a broker with node.id 1 and the transcript's "node" settings. It first
// deletes all topics and dynamic configs of that broker.
var kafkaAddr = flag.String("kafka", "", "address of an Apache Kafka broker to record")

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

// explainsDifference reports whether the block has a "# differs:" comment.
func (b block) explainsDifference() bool {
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
			runOnKafka(t, blocks)
			return
		}
		n := newNode(t, entries...)
		n.addBrokers(t, brokers)
		runOnController(t, n, blocks)
	})
}

// settings parses the "node" and "brokers" lines of the first block.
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

// runOnController prints Odradek's response and records for every block.
func runOnController(t *testing.T, n *node, blocks []block) {
	ids := newIDs()
	for _, b := range blocks {
		request := parseRequest(ids, b)
		if request == nil {
			continue
		}
		records, response := n.decide(t, request)
		theirs, ours := b.recorded(kafkaPrefix), formatResponse(ids, reencode(t, response))
		b.print(kafkaPrefix, theirs...)
		if !slices.Equal(theirs, ours) {
			b.print(oursPrefix, ours...)
			if len(ours) > 0 && !b.explainsDifference() {
				t.Errorf("%s: the response differs from Kafka's without a \"# differs:\" comment", b[0])
			}
		}
		for _, entry := range records {
			b.print(logPrefix, formatRecord(ids, entry))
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

// unfence unfences brokers 1 to count. Tests need it because controller.RegisterBroker, which is
// meant for a standalone node, fences all other brokers.
func (n *node) unfence(t testing.TB, count int) {
	for id := 1; id <= count; id++ {
		n.apply(t, []record.Record{&record.BrokerRegistrationChangeRecord{BrokerID: kafka.BrokerID(id),
			BrokerEpoch: n.view.Image.Broker(kafka.BrokerID(id)).Epoch, Fenced: record.Clear}})
	}
}

// decide handles a request as a broker that runs the controller does. It returns the records to
// apply and the response.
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
	t.Fatalf("no handler for %T", request)
	return nil, nil
}

// autoCreate handles a Metadata request for topics that do not exist, as a broker does.
func (n *node) autoCreate(t testing.TB,
	request *kmsg.MetadataRequest) ([]record.Record, kmsg.Response) {
	t.Helper()
	response := request.ResponseKind().(*kmsg.MetadataResponse)
	var names []string
	for _, topic := range request.Topics {
		if n.view.Image.Topic(*topic.Topic) != nil {
			t.Fatalf("%s exists: the controller handles only missing topics", *topic.Topic)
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

// reencode encodes and decodes a response, which drops the fields that its version lacks.
func reencode(t testing.TB, response kmsg.Response) kmsg.Response {
	t.Helper()
	if response == nil {
		return nil
	}
	decoded := response.RequestKind().ResponseKind()
	decoded.SetVersion(response.GetVersion())
	if err := decoded.ReadFrom(response.AppendTo(nil)); err != nil {
		t.Fatal(err)
	}
	return decoded
}

// autoCreateTopics creates the missing topics of a Metadata request, if allowed. It returns the
// records and an error code for each name.
func (n *node) autoCreateTopics(names []string, allowed bool) ([]record.Record,
	[]kafka.ErrorCode) {
	creation := controller.NewAutoCreation(n.view, names, allowed)
	if creation.Request == nil {
		return nil, creation.Codes
	}
	records, response := controller.CreateTopics(n.view, client(), creation.Request)
	creation.OnResponse(response)
	return records, creation.Codes
}

// ids maps topic IDs to labels, and labels to IDs.
type ids struct {
	byID   map[[16]byte]string
	byName map[string][16]byte
}

func newIDs() *ids {
	return &ids{map[[16]byte]string{{}: "-"}, map[string][16]byte{"-": {}}}
}

// add labels a new topic ID with the topic's name. A reused name gets a suffix, as in "a#2".
func (i *ids) add(name string, id [16]byte) {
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
