package oracle

import (
	"encoding/base64"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"odradek/core/kafka"
)

// Scripts never use timestamps in [nowFrom, nowTo), so any timestamp in that range comes from the
// broker's clock. The clock of a broker under test must be in this range (2021 to 2096).
const (
	nowFrom int64 = 1_610_000_000_000
	nowTo   int64 = 4_000_000_000_000
)

// normaliser replaces values that vary between runs with stable names, numbered in order of first
// appearance.
type normaliser struct {
	prefix    string   // the expansion of "$" in this script's topic names
	foreign   []string // the prefixes of all scripts
	topicIDs  map[string]string
	producers map[int64]string
	sessions  map[int64]string
	uuids     map[string]string // UUIDs in member IDs, as in "oracle-<uuid>"
	members   map[string]string // member IDs that are entirely random
	exchange  int               // number of the current exchange (request and response), from 1
	blocks    map[string]int    // for each long list, the first exchange that showed it
	idsOf     map[string]int    // by topic name, the number of IDs seen; recreation adds one
	literals  map[string]bool   // IDs that the script wrote as literals
	inCluster bool              // the broker is part of a cluster
	active    int32             // node ID of the active controller, or 0 if not looked up
}

func newNormaliser(prefix string, foreign []string) *normaliser {
	return &normaliser{
		prefix:    prefix,
		foreign:   foreign,
		topicIDs:  map[string]string{},
		producers: map[int64]string{},
		sessions:  map[int64]string{},
		uuids:     map[string]string{},
		members:   map[string]string{},
		blocks:    map[string]int{},
		idsOf:     map[string]int{},
		literals:  map[string]bool{},
	}
}

func (n *normaliser) number(v int64) string {
	if v >= nowFrom && v < nowTo {
		return "<now>"
	}
	return strconv.FormatInt(v, 10)
}

func (n *normaliser) topicID(id [16]byte) string {
	plain := kafka.TopicID(id).String()
	if id == ([16]byte{}) {
		return "<zero>"
	}
	if n.literals[plain] {
		return plain
	}
	return placeholderFor(n.topicIDs, plain, "topic-id")
}

// nameTopicID names an ID after its topic, so that one differing response does not renumber all
// later IDs. A recreated topic's ID gets a counter.
func (n *normaliser) nameTopicID(id [16]byte, topic string) {
	plain := kafka.TopicID(id).String()
	if _, known := n.topicIDs[plain]; known || topic == "" || id == ([16]byte{}) {
		return
	}
	topic = strings.ReplaceAll(topic, n.prefix, "$")
	n.idsOf[topic]++
	n.topicIDs[plain] = fmt.Sprintf("<id of %s>", topic)
	if count := n.idsOf[topic]; count > 1 {
		n.topicIDs[plain] = fmt.Sprintf("<id %d of %s>", count, topic)
	}
}

func (n *normaliser) producer(id int64) string {
	if id < 0 || id >= 1<<40 {
		return strconv.FormatInt(id, 10)
	}
	return placeholderFor(n.producers, id, "producer")
}

func (n *normaliser) session(id int64) string {
	if id == 0 {
		return "0"
	}
	return placeholderFor(n.sessions, id, "session")
}

// block returns the number of the first exchange that showed a long list, and reports whether the
// list was shown before. The transcript then refers to that exchange instead of repeating the list.
func (n *normaliser) block(lines []string) (exchange int, again bool) {
	content := strings.Join(lines, "\n")
	exchange, again = n.blocks[content]
	if !again {
		n.blocks[content] = n.exchange
		return n.exchange, false
	}
	return exchange, true
}

func placeholderFor[K comparable](seen map[K]string, key K, kind string) string {
	if name, ok := seen[key]; ok {
		return name
	}
	name := fmt.Sprintf("<%s-%d>", kind, len(seen)+1)
	seen[key] = name
	return name
}

// member formats a member ID, replacing its random part with a placeholder. In the classic
// protocol, the random part is a UUID after the client or instance ID. In the consumer protocol
// (KIP-848), the whole ID is random. IDs chosen by the script are unchanged.
func (n *normaliser) member(id string) string {
	if !isRandomID(id) {
		return n.quote(id)
	}
	return placeholderFor(n.members, id, "member")
}

func isRandomID(id string) bool {
	return len(id) == randomIDLength && idInText.FindString(id) == id
}

// knownMember returns a member ID's sort key without assigning a placeholder. A random ID that has
// no placeholder yet yields "".
func (n *normaliser) knownMember(id string) string {
	if name, ok := n.members[id]; ok || isRandomID(id) {
		return name
	}
	return n.known(id)
}

// known replaces IDs with the placeholders assigned so far, without assigning new ones. It is used
// for sort keys, which must not depend on random values.
func (n *normaliser) known(content string) string {
	return uuidInText.ReplaceAllStringFunc(n.ids(content), func(found string) string {
		if name, ok := n.uuids[found]; ok {
			return name
		}
		return "~"
	})
}

// quote normalises a string and quotes it as a script would.
func (n *normaliser) quote(content string) string {
	content = n.ids(strings.ReplaceAll(content, n.prefix, "$"))
	content = uuidInText.ReplaceAllStringFunc(content, func(found string) string {
		return placeholderFor(n.uuids, found, "uuid")
	})
	rules := messageRules
	if n.inCluster {
		rules = slices.Concat(messageRules, clusterRules)
	}
	for _, rule := range rules {
		content = rule.pattern.ReplaceAllStringFunc(content, rule.with)
	}
	return strconv.Quote(content)
}

// messageRule removes run- or machine-specific text from error messages.
type messageRule struct {
	pattern *regexp.Regexp
	with    func(found string) string
}

var messageRules = []messageRule{
	{regexp.MustCompile(`^Request .* needs `), always("Request <request> needs ")},
	{regexp.MustCompile(`\b(127\.0\.0\.1|localhost):\d+`), always("<host>:<port>")},
	{regexp.MustCompile(`\b\d{13}\b`), timeInText},
	// the current time minus MaxInt64, which varies per run
	{regexp.MustCompile(`-9223370\d{12}\b`), always("<time>")},
}

// clusterRules also apply if the broker is part of a cluster.
var clusterRules = []messageRule{
	{regexp.MustCompile(`\bappears to be node \d+`), always("appears to be node <active>")},
	{regexp.MustCompile(`\bLocal controller \d+`), always("Local controller <active>")},
	{regexp.MustCompile(`match the cluster id "[^"]*"`), always(`match the cluster id "<cluster>"`)},
}

func always(with string) func(string) string { return func(string) string { return with } }

// timeInText replaces a timestamp from the broker's clock, and keeps the script's own timestamps.
func timeInText(found string) string {
	if at, err := strconv.ParseInt(found, 10, 64); err == nil && at >= nowFrom && at < nowTo {
		return "<time>"
	}
	return found
}

// randomIDLength is the length of 16 bytes in unpadded base64.
const randomIDLength = 22

var (
	idInText   = regexp.MustCompile(`[A-Za-z0-9_-]{22}`)
	uuidInText = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)
)

// ids replaces known topic and member IDs in a message.
func (n *normaliser) ids(content string) string {
	return idInText.ReplaceAllStringFunc(content, func(found string) string {
		if name, known := n.topicIDs[found]; known {
			return name
		}
		if name, known := n.members[found]; known {
			return name
		}
		return found
	})
}

// placeholders maps machine- or run-specific fields to their replacements. A key is a field name,
// or Struct.Field if other structs have a field of that name that must be shown.
var placeholders = map[string]string{
	"ClusterID":              "<cluster>",
	"Host":                   "<host>",
	"ClientHost":             "<host>",
	"Port":                   "<port>",
	"Dir":                    "<dir>",
	"TotalBytes":             "<bytes>",
	"UsableBytes":            "<bytes>",
	"FinalizedFeaturesEpoch": "<epoch>",
	"TokenID":                "<token>",
	"HMAC":                   "<hmac>",
	"Documentation":          "<text>",

	"UpdateRaftVoterResponseCurrentLeader.LeaderEpoch":              "<epoch>",
	"VoteResponseTopicPartition.LeaderEpoch":                        "<epoch>",
	"BeginQuorumEpochResponseTopicPartition.LeaderEpoch":            "<epoch>",
	"EndQuorumEpochResponseTopicPartition.LeaderEpoch":              "<epoch>",
	"DescribeQuorumResponseTopicPartition.HighWatermark":            "<offset>",
	"DescribeQuorumResponseTopicPartition.LeaderEpoch":              "<epoch>",
	"DescribeQuorumResponseTopicPartitionReplicaState.LogEndOffset": "<offset>",
}

// unordered lists the arrays whose order Kafka does not guarantee. Transcripts sort them.
var unordered = map[string]bool{
	"SASLHandshakeResponse.SupportedMechanisms":                    true,
	"DescribeACLsResponse.Resources":                               true,
	"DescribeACLsResponseResource.ACLs":                            true,
	"DeleteACLsResponseResult.MatchingACLs":                        true,
	"DescribeDelegationTokenResponse.TokenDetails":                 true,
	"DescribeUserSCRAMCredentialsResponseResult.CredentialInfos":   true,
	"ApiVersionsResponse.ApiKeys":                                  true,
	"ApiVersionsResponse.SupportedFeatures":                        true,
	"ApiVersionsResponse.FinalizedFeatures":                        true,
	"MetadataResponse.Brokers":                                     true,
	"MetadataResponse.Topics":                                      true,
	"MetadataResponseTopic.Partitions":                             true,
	"MetadataResponseTopicPartition.ISR":                           true,
	"ProduceResponse.Topics":                                       true,
	"ProduceResponseTopic.Partitions":                              true,
	"ListOffsetsResponseTopic.Partitions":                          true,
	"OffsetForLeaderEpochResponseTopic.Partitions":                 true,
	"ListOffsetsResponse.Topics":                                   true,
	"OffsetForLeaderEpochResponse.Topics":                          true,
	"CreateTopicsResponse.Topics":                                  true,
	"CreateTopicsResponseTopic.Configs":                            true,
	"DeleteTopicsResponse.Topics":                                  true,
	"CreatePartitionsResponse.Topics":                              true,
	"DeleteRecordsResponse.Topics":                                 true,
	"DeleteRecordsResponseTopic.Partitions":                        true,
	"DescribeConfigsResponse.Resources":                            true,
	"DescribeConfigsResponseResource.Configs":                      true,
	"AlterConfigsResponse.Resources":                               true,
	"ElectLeadersResponse.Topics":                                  true,
	"ElectLeadersResponseTopic.Partitions":                         true,
	"IncrementalAlterConfigsResponse.Resources":                    true,
	"AlterClientQuotasResponse.Entries":                            true,
	"AlterClientQuotasResponseEntry.Entity":                        true,
	"DescribeClientQuotasResponse.Entries":                         true,
	"DescribeClientQuotasResponseEntry.Entity":                     true,
	"DescribeClientQuotasResponseEntry.Values":                     true,
	"DescribeClusterResponse.Brokers":                              true,
	"DescribeQuorumResponseTopicPartition.CurrentVoters":           true,
	"DescribeLogDirsResponse.Dirs":                                 true,
	"DescribeLogDirsResponseDir.Topics":                            true,
	"DescribeLogDirsResponseDirTopic.Partitions":                   true,
	"AlterReplicaLogDirsResponse.Topics":                           true,
	"AlterReplicaLogDirsResponseTopic.Partitions":                  true,
	"DescribeUserSCRAMCredentialsResponse.Results":                 true,
	"AlterUserSCRAMCredentialsResponse.Results":                    true,
	"DescribeProducersResponse.Topics":                             true,
	"DescribeProducersResponseTopic.Partitions":                    true,
	"ListConfigResourcesResponse.ConfigResources":                  true,
	"ListPartitionReassignmentsResponse.Topics":                    true,
	"FindCoordinatorResponse.Coordinators":                         true,
	"JoinGroupResponse.Members":                                    true,
	"DescribeGroupsResponse.Groups":                                true,
	"DescribeGroupsResponseGroup.Members":                          true,
	"ListGroupsResponse.Groups":                                    true,
	"DeleteGroupsResponse.Groups":                                  true,
	"OffsetCommitResponse.Topics":                                  true,
	"OffsetCommitResponseTopic.Partitions":                         true,
	"OffsetFetchResponse.Topics":                                   true,
	"OffsetFetchResponseTopic.Partitions":                          true,
	"OffsetFetchResponse.Groups":                                   true,
	"OffsetFetchResponseGroup.Topics":                              true,
	"OffsetFetchResponseGroupTopic.Partitions":                     true,
	"OffsetDeleteResponse.Topics":                                  true,
	"OffsetDeleteResponseTopic.Partitions":                         true,
	"AddPartitionsToTxnResponse.Topics":                            true,
	"AddPartitionsToTxnResponse.Transactions":                      true,
	"AddPartitionsToTxnResponseTopic.Partitions":                   true,
	"AddPartitionsToTxnResponseTransaction.Topics":                 true,
	"AddPartitionsToTxnResponseTransactionTopic.Partitions":        true,
	"TxnOffsetCommitResponse.Topics":                               true,
	"TxnOffsetCommitResponseTopic.Partitions":                      true,
	"DescribeTransactionsResponse.TransactionStates":               true,
	"DescribeTransactionsResponseTransactionState.Topics":          true,
	"DescribeTransactionsResponseTransactionStateTopic.Partitions": true,
	"ListTransactionsResponse.TransactionStates":                   true,
	"ConsumerGroupHeartbeatResponseAssignment.Topics":              true,
	"ConsumerGroupHeartbeatResponseAssignmentTopic.Partitions":     true,
	"ConsumerGroupDescribeResponse.Groups":                         true,
	"ConsumerGroupDescribeResponseGroup.Members":                   true,
	"ConsumerGroupDescribeResponseGroupMember.SubscribedTopics":    true,
	"Assignment.TopicPartitions":                                   true,
	"AssignmentTopicPartition.Partitions":                          true,
	"DescribeProducersResponseTopicPartition.ActiveProducers":      true,

	"ShareGroupHeartbeatResponseAssignment.TopicPartitions":                           true,
	"ShareGroupHeartbeatResponseAssignmentTopicPartition.Partitions":                  true,
	"ShareGroupDescribeResponseGroup.Members":                                         true,
	"ShareGroupDescribeResponseGroupMember.SubscribedTopicNames":                      true,
	"ShareGroupDescribeResponseGroupMemberAssignment.TopicPartitions":                 true,
	"ShareGroupDescribeResponseGroupMemberAssignmentTopicPartition.Partitions":        true,
	"ShareFetchResponse.Topics":                                                       true,
	"ShareFetchResponseTopic.Partitions":                                              true,
	"ShareAcknowledgeResponse.Topics":                                                 true,
	"ShareAcknowledgeResponseTopic.Partitions":                                        true,
	"DescribeShareGroupOffsetsResponseGroup.Topics":                                   true,
	"DescribeShareGroupOffsetsResponseGroupTopic.Partitions":                          true,
	"AlterShareGroupOffsetsResponse.Topics":                                           true,
	"AlterShareGroupOffsetsResponseTopic.Partitions":                                  true,
	"DeleteShareGroupOffsetsResponse.Topics":                                          true,
	"StreamsGroupHeartbeatResponse.ActiveTasks":                                       true,
	"StreamsGroupHeartbeatResponse.StandbyTasks":                                      true,
	"StreamsGroupHeartbeatResponsePartitionsByUserEndpoint.ActivePartitions":          true,
	"StreamsGroupHeartbeatResponsePartitionsByUserEndpointActivePartition.Partitions": true,
	"StreamsGroupDescribeResponseGroup.Members":                                       true,
	"TaskIDs.Partitions":                                                              true,
}

// hidden reports whether the transcript omits the list entry for a topic or group. It omits
// internal topics, the topics that runner.barrier creates, and the resources of other scripts,
// unless the request names them.
func (n *normaliser) hidden(name, request string) bool {
	if name == "" || strings.Contains(request, name) {
		return false
	}
	if rest, own := strings.CutPrefix(name, n.prefix); own {
		return strings.HasPrefix(rest, barrierName)
	}
	if strings.HasPrefix(name, "__") {
		return true
	}
	for _, prefix := range n.foreign {
		if strings.HasPrefix(name, prefix) {
			return true
		}
	}
	return false
}

// addLiteral records an ID that the script wrote as a literal, which is then shown unchanged.
func (n *normaliser) addLiteral(id [16]byte) {
	n.literals[base64.RawURLEncoding.EncodeToString(id[:])] = true
}
