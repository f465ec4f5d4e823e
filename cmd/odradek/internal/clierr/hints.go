package clierr

import (
	"errors"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/admin"
)

// hints maps error codes to remedies.
var hints = map[*kerr.Error]string{
	kerr.UnknownTopicOrPartition: "list topics with `odradek topics list`, or create one with " +
		"`odradek topics create NAME`",
	kerr.TopicAlreadyExists: "inspect it with `odradek topics describe NAME`, or change it with " +
		"`odradek topics alter NAME`",
	kerr.InvalidPartitions:        "the partition count must be at least 1 and cannot be reduced",
	kerr.InvalidReplicationFactor: "check the number of brokers with `odradek cluster describe`",
	kerr.InvalidTopicException: "a topic name has 1 to 249 characters from a-z A-Z 0-9 . _ - and " +
		"must not be . or ..",
	kerr.MessageTooLarge: "raise max.message.bytes with `odradek topics alter NAME --config " +
		"max.message.bytes=N`, and raise --batch-bytes",
	kerr.OffsetOutOfRange: "`odradek offsets TOPIC` shows the valid offset range",
	kerr.InvalidConfig: "`odradek configs describe topic NAME --all` lists the configs and their " +
		"values",
	kerr.UnsupportedVersion: "the broker is too old or too new; see `odradek cluster api-versions`",
	kerr.LeaderNotAvailable: "the partition currently has no leader; retry later",
	kerr.OffsetNotAvailable: "the leader is waiting for replicas to confirm its end offset; see " +
		"`odradek topics describe NAME`",
	kerr.NotEnoughReplicas: "the ISR is smaller than min.insync.replicas; see `odradek topics " +
		"describe NAME`",
	kerr.KafkaStorageError: "the broker's disk is full or has failed, or a partition or its remote " +
		"storage is corrupt; check the broker log",
	kerr.ClusterAuthorizationFailed:         "check the ACLs of this principal",
	kerr.GroupAuthorizationFailed:           "check the ACLs of this principal",
	kerr.TransactionalIDAuthorizationFailed: "check the ACLs of this principal",
	kerr.TopicAuthorizationFailed: "check the ACLs of this principal; producing to a missing " +
		"topic also needs Create",
	kerr.NonEmptyGroup: "stop the group's members first; " +
		"`odradek groups describe GROUP --members` shows them",
	kerr.GroupSubscribedToTopic: "stop the members that subscribe to the topic; `odradek groups " +
		"describe GROUP --members` shows them",
	kerr.InvalidGroupID: "the group ID must not be empty",
	kerr.GroupMaxSizeReached: "the group has reached the broker's group.max.size, or the memory " +
		"for groups is full (client.state.max.bytes)",
	kerr.InvalidCommitOffsetSize: "the broker's memory for groups may be full; delete unused " +
		"groups, or raise client.state.max.bytes",
	kerr.InconsistentGroupProtocol: "the existing members use a different protocol or assignor; see " +
		"`odradek groups describe GROUP`",
	kerr.CoordinatorNotAvailable:    "the coordinator is not ready; retry later",
	kerr.CoordinatorLoadInProgress:  "the coordinator is loading its state; retry later",
	kerr.UnsupportedCompressionType: "the broker does not support this --codec",

	kerr.DelegationTokenAuthDisabled:      "set the same delegation.token.secret.key on all nodes",
	kerr.DelegationTokenRequestNotAllowed: "authenticate with --user or --tls-cert",
}

// tieringDisabled is part of Kafka's message about a tiered topic on a broker without a store.
const tieringDisabled = "Tiered Storage functionality is disabled"

func hintFor(err error) string {
	var unreachable *UnreachableError
	if errors.As(err, &unreachable) && unreachable.Silent != "" {
		return unreachable.Silent + " accepts connections but does not respond: the node may be " +
			"paused, or starting without a controller quorum; if its log reports \"no quorum leader\", " +
			"start a majority of the voters listed there"
	} else if unreachable != nil && unreachable.Profile != "" {
		return "the address is from profile " + unreachable.Profile + "; check that its cluster is " +
			"running, or select another with --profile NAME or --profile none"
	} else if unreachable != nil {
		return "start a local broker with `odradek serve`, or set the address with --bootstrap " +
			"HOST:PORT or $ODRADEK_BOOTSTRAP"
	}
	if strings.Contains(Message(err), kerr.PolicyViolation.Description) { // the broker gave no reason
		return "if a topic could not be created, `odradek topics create NAME --dry-run` shows why"
	}
	var code *kerr.Error
	if errors.Is(err, kerr.InvalidConfig) && strings.Contains(err.Error(), tieringDisabled) {
		return "start every node with --remote.storage.url s3://BUCKET/PREFIX or file:///PATH"
	} else if errors.As(err, &code) {
		return hints[code]
	}
	switch {
	case errors.Is(err, admin.ErrStaticQuorum):
		return "make it dynamic with `odradek features upgrade kraft.version=1`"
	case errors.Is(err, admin.ErrNotVoter):
		return "`odradek voters describe` lists the voters"
	case errors.Is(err, admin.ErrNotObserver):
		return "start it with the controller role and controller.quorum.bootstrap.servers, and wait " +
			"until `odradek voters describe` lists it"
	}
	if closedBeforeResponse(err) {
		return "the broker may have stopped or the controller may have changed; the request may still " +
			"have been applied"
	}
	return ""
}
