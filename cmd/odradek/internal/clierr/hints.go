package clierr

import (
	"errors"
	"os"

	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/core/env"
)

// hints say what to do about an error code.
var hints = map[*kerr.Error]string{
	kerr.UnknownTopicOrPartition: "`odradek topics list` shows the topics, " +
		"`odradek topics create NAME` makes one",
	kerr.TopicAlreadyExists: "`odradek topics describe NAME` shows it, " +
		"`odradek topics alter NAME` changes it",
	kerr.InvalidPartitions: "partitions can be added, never taken away; " +
		"a topic has at least one",
	kerr.InvalidReplicationFactor: "`odradek cluster describe` shows how many brokers there are",
	kerr.InvalidTopicException: "a name has 1 to 249 characters out of a-z A-Z 0-9 . _ - " +
		"and is not . or ..",
	kerr.MessageTooLarge: "raise max.message.bytes of the topic, " +
		"with `odradek topics alter NAME --config max.message.bytes=N`, and --batch-bytes here",
	kerr.OffsetOutOfRange: "`odradek offsets TOPIC` shows the first and the last offset",
	kerr.InvalidConfig: "`odradek configs describe topic NAME --all` shows the names " +
		"and values",
	kerr.UnsupportedVersion: "the broker is too old or too new; " +
		"`odradek cluster api-versions`",
	kerr.LeaderNotAvailable: "the partition has no leader now; try again",
	kerr.NotEnoughReplicas:  "min.insync.replicas is not met; `odradek topics describe NAME`",
	kerr.KafkaStorageError: "the broker's disk is full or has failed, or a log is corrupt: " +
		"see its own log",
	kerr.ClusterAuthorizationFailed: "this client may not do that",
	kerr.TopicAuthorizationFailed:   "this client may not do that",
	kerr.GroupAuthorizationFailed:   "this client may not do that",
	kerr.NonEmptyGroup: "stop the group's members first; " +
		"`odradek groups describe GROUP --members` shows them",
	kerr.GroupSubscribedToTopic: "a member of the group reads the topic now: stop it first; " +
		"`odradek groups describe GROUP --members` shows them",
	kerr.InvalidGroupID: "a group's name must not be empty",
	kerr.GroupMaxSizeReached: "the group has as many members as the broker allows " +
		"(group.max.size)",
	kerr.InconsistentGroupProtocol: "the group's members speak another protocol or divide " +
		"partitions in another way; `odradek groups describe GROUP` shows how",
	kerr.CoordinatorNotAvailable:    "the broker of this group is not ready yet; try again",
	kerr.CoordinatorLoadInProgress:  "the broker reads the group's log after a start; try again",
	kerr.UnsupportedCompressionType: "the broker does not know this --codec",
}

func hintFor(err error) string {
	var away *UnreachableError
	if errors.As(err, &away) {
		return "`odradek serve` starts one here; --bootstrap HOST:PORT, " +
			"or $ODRADEK_BOOTSTRAP, names another"
	}
	var code *kerr.Error
	if errors.As(err, &code) {
		return hints[code]
	}
	if isUnanswered(err) {
		return "it may have stopped, or the controller has changed; " +
			"a change that was asked for may have been made all the same"
	}
	if errors.Is(err, env.ErrAddressInUse) {
		return "another program listens there, perhaps another broker; --listeners names another address"
	}
	if errors.Is(err, os.ErrPermission) {
		return "the file belongs to another user"
	}
	return ""
}
