package source

import "slices"

// rereadsMax bounds snapshotJob.Reread, which is stored with the offsets.
const rereadsMax = 500

// snapshotJob is a requested snapshot of one table, and its progress.
type snapshotJob struct {
	Reason    string `json:"reason"`
	Condition string `json:"condition,omitempty"` // SQL that selects the rows
	Partition uint32 `json:"partition,omitempty"` // the OID of the only partition to read
	Surrogate string `json:"surrogate,omitempty"` // the column that orders a table without a key
	// Requested distinguishes a user's request from a snapshot that the connector started.
	Requested bool `json:"requested,omitempty"`
	// Blocking selects one consistent read, which pauses the stream, instead of chunks.
	Blocking bool `json:"blocking,omitempty"`
	// Truncate is set until the truncate event that precedes the rows has been sent.
	Truncate bool `json:"truncate,omitempty"`
	// Sample is set if one row suffices.
	Sample bool `json:"sample,omitempty"`
	Paused bool `json:"paused,omitempty"`

	jobProgress
}

// jobProgress is the part of a job that has been sent.
type jobProgress struct {
	Rows int64 `json:"rows,omitempty"`
	// After is the last key sent, and Last the highest key when the job began.
	After []string `json:"after,omitempty"`
	Last  []string `json:"last,omitempty"`
	// Order describes the key's columns. The job restarts if they change.
	Order   string `json:"order,omitempty"`
	Scanned bool   `json:"scanned,omitempty"` // only Reread remains
	// Reread has the keys of rows that must be read individually. If they are too many, Repeat is set
	// instead, and the table is scanned once more.
	Reread [][]string `json:"reread,omitempty"`
	Repeat bool       `json:"repeat,omitempty"`
}

// Done reports whether all rows have been sent.
func (p *jobProgress) Done() bool { return p.Scanned && len(p.Reread) == 0 && !p.Repeat }

// Revisit has the row with a key read again.
func (p *jobProgress) Revisit(key []string) {
	if p.Repeat = p.Repeat || len(p.Reread) >= rereadsMax; !p.Repeat {
		p.Reread = append(p.Reread, key)
	}
}

// mayLack reports whether the row with a key may not have been sent.
func (p *jobProgress) mayLack(key []string) bool {
	return !p.Scanned ||
		slices.ContainsFunc(p.Reread, func(k []string) bool { return slices.Equal(k, key) })
}
