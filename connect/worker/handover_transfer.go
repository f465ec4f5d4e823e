package worker

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/control"
	"odradek/connect/internal/herder"
	"odradek/connect/internal/ledger"
	"odradek/connect/internal/offsets"
)

// move moves the offsets from a peer in which the connector has no tasks.
func (c *claim) move(p place) error {
	moved := false
	err := p.store.Exclusive(c.Name, func(current control.Connector) ([]herder.Write, error) {
		if current.Source && len(current.Tasks) > 0 {
			return nil, errors.New("it has been started there again")
		}
		own, ownErr := offsets.ReadFinal(c.Gateway, c.Own.OffsetTopic, c.Name, offsetReadTimeout)
		theirs, theirErr := offsets.ReadFinal(c.Gateway, p.OffsetTopic, c.Name, offsetReadTimeout)
		if err := cmp.Or(ownErr, theirErr); err != nil || own.Held() || !theirs.Held() {
			return nil, err // without an error, another task has moved them
		}
		if err := theirs.Check(); err != nil && !c.Altering {
			return nil, err
		}
		copies, copyErr := offsetWrites(c.Gateway, own, theirs.All(), offsets.Place{})
		deletions, deleteErr := offsetWrites(c.Gateway, theirs, offsetDeletions(theirs), placeOf(c.Own))
		if c.Spec != nil { // both places must be able to recognize the source later
			copies = append(copies, c.destinationIn(c.Own), c.destinationIn(p.Layout))
		}
		copies = append(copies, moveMemory(c.Gateway, theirs, own)...)
		moved = true
		return append(copies, deletions...), cmp.Or(copyErr, deleteErr)
	})
	if err == nil && moved {
		c.Topics = p.store.ActiveTopics(c.Name)
		c.Logger.Info("moved the offsets", "from", p.OffsetTopic, "to", c.Own.OffsetTopic)
	}
	return err
}

// moveActiveTopics takes over a stopped sink's list of active topics. The peer must not keep it,
// because a reset of the offsets empties only the list of the place that the sink is in.
func (c *claim) moveActiveTopics(p place) error {
	if p.connector.Source || len(p.connector.Topics) == 0 {
		return nil
	}
	if !c.Altering {
		c.Topics = p.store.ActiveTopics(c.Name)
	}
	return p.store.ResetTopics(c.Name)
}

// moveMemory returns the records that move the converters' notes.
func moveMemory(clock gateway.Clock, from, to *offsets.Snapshot) (writes []herder.Write) {
	deleted := map[string][]byte{}
	for name := range from.Memory() {
		deleted[name] = nil
	}
	for _, w := range append(from.EncodeMemory(deleted), to.EncodeMemory(from.Memory())...) {
		w.Record.Timestamp = clock.Now().UnixMilli()
		writes = append(writes, herder.Write(w))
	}
	return writes
}

// adopt copies the offsets of a Java worker, unless reading them has failed with problem.
func (c *claim) adopt(origin string, all []connect.SourceOffset, problem error) error {
	if problem == nil && len(all) > 0 && c.CheckImport != nil {
		problem = c.CheckImport(all)
	}
	if problem != nil && !c.Altering {
		return connect.Halt(fmt.Errorf("import the offsets of connector %q from %s: %w; set them "+
			"with `odradek connect offsets alter`, or start from the beginning with "+
			"`odradek connect offsets reset`, adding --run for a run", c.Name, origin, problem))
	} else if problem != nil || len(all) == 0 {
		return nil
	}
	err := c.initialize(all)
	if err == nil {
		c.Logger.Info("imported the offsets; the worker that stored them must not run this "+
			"connector again", "from", origin, "to", c.Own.OffsetTopic)
	}
	return err
}

// initialize stores the source's first offsets, unless another task has done so.
func (c *claim) initialize(all []connect.SourceOffset) error {
	store := herder.OpenStore(c.Gateway, c.Own)
	defer store.Close()
	return store.Exclusive(c.Name, func(control.Connector) ([]herder.Write, error) {
		own, err := offsets.ReadFinal(c.Gateway, c.Own.OffsetTopic, c.Name, offsetReadTimeout)
		if err != nil || own.Held() {
			return nil, err
		}
		return offsetWrites(c.Gateway, own, all, offsets.Place{})
	})
}

// readFile returns the connector's offsets in OffsetFile. As in Kafka, the file need not exist.
func (c *claim) readFile() ([]connect.SourceOffset, error) {
	if c.OffsetFile == "" {
		return nil, nil
	}
	contents, err := os.ReadFile(c.OffsetFile)
	if errors.Is(err, fs.ErrNotExist) {
		c.Logger.Info("no offset file to import; offsets are stored in the cluster",
			"file", c.OffsetFile)
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	return offsets.ParseJavaFile(contents, c.Name)
}

func (c *claim) logUnusedFile() {
	if _, err := os.Stat(c.OffsetFile); err == nil {
		c.Logger.Info("the offset file is not read, because the connector has offsets in the cluster",
			"file", c.OffsetFile, "topic", c.Own.OffsetTopic)
	}
}

// offsetDeletions returns the changes that delete all offsets.
func offsetDeletions(s *offsets.Snapshot) []connect.SourceOffset {
	all := s.All()
	for i := range all {
		all[i].Offset = nil
	}
	return all
}

// offsetWrites returns the records that apply changes to s, and that name the place which then
// holds the offsets. The zero Place is the topic of s. They delete the ledgers of the earlier
// offsets.
func offsetWrites(
	clock gateway.Clock, s *offsets.Snapshot, changes []connect.SourceOffset, holder offsets.Place,
) (writes []herder.Write, _ error) {
	add := func(partition gateway.TopicPartition, record gateway.Record) {
		record.Timestamp = clock.Now().UnixMilli()
		writes = append(writes, herder.Write{Partition: partition, Record: record})
	}
	for _, change := range changes {
		partition, record, err := s.Encode(change)
		if err != nil {
			return nil, err
		}
		add(partition, record)
	}
	for _, w := range ledger.Discard(s) {
		add(w.Partition, w.Record)
	}
	add(s.EncodeCustody(holder))
	return writes, nil
}
