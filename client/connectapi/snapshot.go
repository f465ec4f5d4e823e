package connectapi

// SnapshotTopic carries the requests of `odradek connect snapshot` and the responses, as JSON. The
// key of a request is the connector's name, and a response has none. Connectors read only new
// records, so the command repeats a request until it has a response.
const SnapshotTopic = "__odradek-connect-snapshots"

// SnapshotRequest starts, stops or lists a connector's snapshots.
type SnapshotRequest struct {
	ID string `json:"id"`
	// Type is that of a Debezium signal, or empty to list the snapshots.
	Type   string   `json:"type,omitempty"`
	Tables []string `json:"tables,omitempty"`
}

// SnapshotResponse is sent when the effect of the request with the same ID has been committed.
type SnapshotResponse struct {
	ID     string          `json:"id"`
	Error  string          `json:"error,omitempty"`
	Tables []SnapshotState `json:"tables,omitempty"`
}

// SnapshotState describes the snapshot of one table.
type SnapshotState struct {
	Table string `json:"table"`
	// State is Running, Paused, Failed or SnapshotIdle.
	State string `json:"state"`
	Rows  int64  `json:"rows"`
}

// SnapshotIdle is the state of a table without an unfinished snapshot.
const SnapshotIdle = "IDLE"
