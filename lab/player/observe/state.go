package observe

import "time"

// State is a snapshot of a cluster. Nodes are identified by name, and "" means none. Lists are
// never nil. End offsets are exclusive.
type State struct {
	Nodes  []Node `json:"nodes"`
	Quorum Quorum `json:"quorum"`
	// Partitions is sorted by topic and index, and omits internal topics.
	Partitions   []Partition   `json:"partitions"`
	Groups       []Group       `json:"groups"`
	Transactions []Transaction `json:"transactions"`
}

// Status is the availability of a node or a replica.
type Status string

// The values of Status. Only a replica can be Offline: its node is up, but its log is not open.
const (
	Up       Status = "up"
	Starting Status = "starting"
	Down     Status = "down"
	Offline  Status = "offline"
)

// Node is a broker, a controller or both.
type Node struct {
	ID     int32  `json:"id"`
	Name   string `json:"name"`
	Rack   string `json:"rack,omitempty"`
	Status Status `json:"status"`
	Broker bool   `json:"broker"`
	Voter  bool   `json:"voter"`
	// Fenced is set while the controller bars the broker from leading and from joining an ISR.
	Fenced bool `json:"fenced"`
	// Fencings counts how often the broker has been fenced.
	Fencings int `json:"fencings"`
}

// Quorum is the controllers' Raft group.
type Quorum struct {
	// Leader is the winner of the latest election, provided that it is up and still leads. Epoch is
	// the epoch of that election.
	Leader string  `json:"leader"`
	Epoch  int32   `json:"epoch"`
	Voters []Voter `json:"voters"`
}

// Voter is one controller's own view of the quorum.
type Voter struct {
	Node string `json:"node"`
	// Role is leader, follower, candidate, prospective, unattached, resigned, starting or down.
	Role          string `json:"role"`
	Epoch         int32  `json:"epoch"`
	Leader        string `json:"leader"`
	VotedFor      string `json:"voted_for"`
	LogEndOffset  int64  `json:"log_end_offset"`
	HighWatermark int64  `json:"high_watermark"`
}

// Partition is a partition as the controller has assigned it.
type Partition struct {
	// Name is TOPIC-INDEX.
	Name        string   `json:"name"`
	Topic       string   `json:"topic"`
	Index       int32    `json:"index"`
	Leader      string   `json:"leader"`
	LeaderEpoch int32    `json:"leader_epoch"`
	ISR         []string `json:"isr"`
	ELR         []string `json:"elr"`
	// HighWatermark is that of the leader or, without one, of the last leader.
	HighWatermark int64 `json:"high_watermark"`
	// Replicas starts with the preferred leader.
	Replicas []Replica `json:"replicas"`
}

// Replica is one broker's own view of a partition. Unless Status is Up, it is the last known view.
type Replica struct {
	Node   string `json:"node"`
	Status Status `json:"status"`
	// Role is leader, follower or offline. An isolated broker may wrongly consider itself leader.
	Role           string `json:"role"`
	LeaderEpoch    int32  `json:"leader_epoch"`
	LogStartOffset int64  `json:"log_start_offset"`
	LogEndOffset   int64  `json:"log_end_offset"`
	// FlushedOffset is the end of the records that the broker has synced.
	FlushedOffset    int64 `json:"flushed_offset"`
	HighWatermark    int64 `json:"high_watermark"`
	LastStableOffset int64 `json:"last_stable_offset"`
	// Records are the log's last records. Omitted counts those before them.
	Records []Record `json:"records"`
	Omitted int      `json:"omitted"`
}

// Record is a record or a transaction marker in one replica's log.
type Record struct {
	Offset int64 `json:"offset"`
	// Epoch is the leader epoch in which the record was appended.
	Epoch int32  `json:"epoch"`
	Key   string `json:"key,omitempty"`
	Value string `json:"value"`
	// Tombstone is set if the value is null.
	Tombstone bool `json:"tombstone,omitempty"`
	// Producer is the client that sent the record, and Acknowledged is set if it was told of success.
	// After a retry, only the copy that the response refers to is acknowledged.
	Producer     string `json:"producer,omitempty"`
	Acknowledged bool   `json:"acknowledged"`
	Flushed      bool   `json:"flushed"`
	// Committed is set below the replica's own high watermark.
	Committed bool `json:"committed"`
	// Diverged is set if the leader's log proves that this replica must truncate the record.
	Diverged bool `json:"diverged,omitempty"`
	// Corrupt is set if the record's batch is unreadable. The other fields are the original ones.
	Corrupt bool `json:"corrupt,omitempty"`
	// Control is "commit" or "abort" for a transaction marker.
	Control string `json:"control,omitempty"`
	// Transaction is "open", "committed" or "aborted" for a transactional record, according to the
	// markers in this replica.
	Transaction string `json:"transaction,omitempty"`
}

// Group is a consumer group as its coordinator sees it.
type Group struct {
	Name string `json:"name"`
	// Coordinator is "" while the group has none. The other fields are then the last known ones.
	Coordinator string `json:"coordinator"`
	// Protocol is classic or consumer.
	Protocol string `json:"protocol"`
	// State is Kafka's name, such as Empty, PreparingRebalance, Reconciling or Stable.
	State string `json:"state"`
	// Generation is the group epoch in the consumer protocol.
	Generation int32    `json:"generation"`
	Members    []Member `json:"members"`
	Offsets    []Offset `json:"offsets"`
}

// Member is a member of a group.
type Member struct {
	ID string `json:"id"`
	// Client is the member's client ID.
	Client     string   `json:"client"`
	Partitions []string `json:"partitions"`
}

// Offset is a group's committed offset. Its commit record has been replicated.
type Offset struct {
	Partition string `json:"partition"`
	Offset    int64  `json:"offset"`
}

// Transaction is the replicated state of a transactional ID.
type Transaction struct {
	ID string `json:"id"`
	// Coordinator is "" while the ID has none.
	Coordinator string `json:"coordinator"`
	// State is Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit or CompleteAbort.
	State         string   `json:"state"`
	ProducerID    int64    `json:"producer_id"`
	ProducerEpoch int16    `json:"producer_epoch"`
	Partitions    []string `json:"partitions"`
}

// Event is a line of the cluster's story.
type Event struct {
	// At is the world's time.
	At   time.Duration `json:"at_ns"`
	Kind Kind          `json:"kind"`
	// Actor is a node's name or "controller". Actor and Text together form a sentence.
	Actor string `json:"actor"`
	Text  string `json:"text"`
}

// Kind classifies an Event.
type Kind string

// The kinds of events. KindLoss is the removal of acknowledged records from a replica.
const (
	KindQuorum      Kind = "quorum"
	KindFencing     Kind = "fencing"
	KindLeader      Kind = "leader"
	KindISR         Kind = "isr"
	KindTruncation  Kind = "truncation"
	KindLoss        Kind = "loss"
	KindCleanup     Kind = "cleanup"
	KindDisk        Kind = "disk"
	KindGroup       Kind = "group"
	KindTransaction Kind = "transaction"
)
