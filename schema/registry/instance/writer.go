package instance

import (
	"errors"
	"hash/crc32"
	"slices"
	"strconv"
	"time"

	"odradek/client/gateway"
	"odradek/netio/wait"
	"odradek/schema/registry/state"
)

// Request is a change of the registry.
type Request struct {
	// Decide returns the change's records. It is called once for each attempt, and the last call
	// counts.
	Decide func(*state.State) ([]state.Record, error)
	// Abandoned, if set, reports that the result is no longer wanted.
	Abandoned func() bool
	// Err is set by Write, to an error of Decide or a *state.Error.
	Err error
}

// View is a Follower, which may be running on another thread.
type View interface {
	CatchUp(wanted Offsets) (*Snapshot, error)
}

// Writer writes the topics.
type Writer struct {
	config  Config
	gateway gateway.Gateway
	view    View

	// The producer is kept between transactions. If another writer has begun one meanwhile, the
	// brokers reject it.
	producer gateway.Producer
	topicIDs [topicCount][16]byte // of the topics that the producer knows
	bytesMax int
	// setup is how long the last new producer took until its transaction was open.
	setup     time.Duration
	committed time.Time

	idleAt    *Snapshot // at the previous call of Maintain
	checked   bool
	reported  []state.Floor // the last loss that was logged
	adoptedIn int           // the load of the last commit; its origin and skips are recorded
}

// NewWriter returns a writer without sending a request.
func NewWriter(g gateway.Gateway, view View, c Config) *Writer {
	return &Writer{config: c.withDefaults(), gateway: g, view: view}
}

// Close releases the producer. The writer remains usable.
func (w *Writer) Close() {
	if w.producer != nil {
		w.producer.Close()
		w.producer = nil
	}
}

// Write performs the requests in order and in one transaction, and sets their errors. It retries
// for up to 3 times Config.Timeout. When it returns, every instance can read the changes that
// succeeded.
func (w *Writer) Write(requests []*Request) { _ = w.write(requests) }

// write returns the error that has ended the retries, if any.
func (w *Writer) write(requests []*Request) error {
	t := transaction{Writer: w, requests: requests,
		deadline: w.gateway.Now().Add(3 * w.config.Timeout)}
	// That an idle producer has been fenced does not mean that another writer is active now.
	idle := w.producer != nil && w.gateway.Now().Sub(w.committed) > w.setup
	err := t.attempt()
	if idle && gateway.Retriable(err) && t.doubt == nil {
		w.Close()
		err = t.attempt()
	}
	for failures := 1; err != nil; failures++ {
		w.Close()
		if !gateway.Retriable(err) || w.gateway.Now().After(t.deadline) ||
			!slices.ContainsFunc(requests, (*Request).wanted) ||
			w.gateway.Sleep(w.retryDelay(failures)) != nil {
			t.fail(err)
			return err
		}
		w.config.Logger.Debug("retrying a write", "error", err)
		err = t.attempt()
	}
	return nil
}

func (r *Request) wanted() bool { return r.Abandoned == nil || !r.Abandoned() }

// retryDelay leaves the writer that has fenced this one the time to open its transaction, which is
// invisible until then. The jitter comes from the clock.
func (w *Writer) retryDelay(failures int) time.Duration {
	limit := w.config.probeInterval()
	d := wait.Backoff(failures, min(max(4*w.setup, limit/50), limit/2), limit/2)
	now := strconv.AppendInt(nil, w.gateway.Now().UnixNano(), 10)
	return d/2 + time.Duration(crc32.ChecksumIEEE(now))%d
}

// Maintain does the writing that no request causes. Call it about every 10% of Config.Timeout while
// there are no requests. It acts only if the topics have not changed since the previous call, or if
// they lack IDs that it remembers, which a restarted instance would assign again.
func (w *Writer) Maintain(s *Snapshot) error {
	w.Close()
	previous := w.idleAt
	w.idleAt = s
	if s != nil && (s.remembersMore() || w.knowsMore(s)) {
		return w.saveFloors(s)
	} else if s == nil || previous == nil || previous.load != s.load || previous.next != s.next {
		return nil
	}
	if len(s.ids.Unrecorded(s.floors())) > 0 || len(s.lost()) > 0 {
		return w.saveFloors(s)
	}
	if !w.checked {
		if _, err := checkWritable(w.gateway, w.config, s); err != nil {
			return err
		}
		w.checked = true
	}
	if len(s.recent) == 0 {
		return w.append(idsTopic, state.Started())
	}
	return w.seal(s)
}

// knowsMore reports whether the config has evidence of a restore, or the means to detect one, that
// the state lacks. An unused topic stays empty, so that another registry's can be copied into it.
func (w *Writer) knowsMore(s *Snapshot) bool {
	newOrigin := s.State.Len() > 0 && !s.State.Knows(w.origin(s))
	return newOrigin || len(s.State.SkipBelow(w.config.IDMin)) > 0
}

// origin returns Config.Origin until the topic has had it. If a node and its copy both run, they
// would otherwise replace each other's origin until they have skipped all IDs.
func (w *Writer) origin(s *Snapshot) state.Origin {
	if w.adoptedIn == s.load {
		return state.Origin{}
	}
	return w.config.Origin()
}

// saveFloors commits a transaction without a change. Every transaction records the floors, and
// reports a loss. The snapshot can have a commit in only one topic, so a loss is reported from it
// only if no transaction is permitted.
func (w *Writer) saveFloors(s *Snapshot) error {
	r := &Request{Decide: func(*state.State) ([]state.Record, error) { return nil, nil }}
	err := w.write([]*Request{r})
	if errors.Is(err, gateway.ErrInvalid) || errors.Is(err, gateway.ErrAuthorization) {
		w.reportLoss(s)
	}
	return r.Err
}

// seal appends a record outside a transaction if the topic ends in a transaction marker. Karapace
// becomes ready only when it has read a record at the last offset, so going back to it needs one.
func (w *Writer) seal(s *Snapshot) error {
	if !s.endsInMarker {
		return nil
	}
	return w.append(schemasTopic, state.Noop())
}

// append writes a record outside a transaction.
func (w *Writer) append(topic int, r state.Record) error {
	p, err := w.gateway.NewProducer(gateway.ProducerConfig{Timeout: w.config.Timeout})
	if err != nil {
		return err
	}
	defer p.Close()
	p.Send(w.config.partitions()[topic], w.stamp(r))
	return p.Commit(gateway.Generation{}, nil).Err
}

// reportLoss logs the floors that the main topic lacks, unless it has just logged the same.
func (w *Writer) reportLoss(s *Snapshot) {
	lost := s.lost()
	if slices.Equal(lost, w.reported) {
		return
	}
	w.reported = lost
	for _, f := range lost {
		w.config.Logger.Error("the topic has lost schemas, because it was recreated, truncated or "+
			"restored; their IDs will not be assigned again, and "+lossRemedy, "context", f.Context,
			"highest_id", f.ID, "highest_id_in_topic", s.State.HighestID(f.Context))
	}
}

func (w *Writer) stamp(r state.Record) gateway.Record {
	return gateway.Record{Key: r.Key, Value: r.Value, Timestamp: w.gateway.Now().UnixMilli()}
}

// StorageError returns the error for a request that failed because of the cluster.
func StorageError(operation string, err error) error {
	if _, ok := errors.AsType[*state.Error](err); ok {
		return err
	} else if gateway.Retriable(err) {
		return state.Errorf(state.CodeTimeout, "%s: %v", operation, err)
	}
	return state.Errorf(state.CodeStorage, "%s: %v", operation, err)
}
