package stage

import (
	"fmt"
	"strings"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/sim/disk"
)

func (j *Injector) checkNotStalled(m *Machine) error {
	if j.find(m, "stall") != nil {
		return fmt.Errorf("the disk of %s is already stalled", m.Name())
	}
	return checkNode(m)
}

func (j *Injector) stall(in *injection, m *Machine) {
	m.DiskSlowed()
	m.Disk().Stall()
	j.begin(in, "has a stalled disk", m).undo = func() {
		j.stage.Narrate(KindHeal, m.Name(), "has a working disk again")
		m.Disk().Resume()
	}
}

func (j *Injector) wipe(in *injection, m *Machine) {
	j.crash(in, m, "is down, and its disk is erased", m.Kill)
	for _, name := range m.Disk().Names("") {
		m.Disk().RemoveAll(name)
	}
	j.stage.diskWiped(m)
}

func (j *Injector) corrupt(in *injection, m *Machine) error {
	partition, offset := in.Get("partition"), kafka.Offset(in.Int("offset"))
	name, index := in.Partition("partition")
	topic := j.stage.Observer.Metadata().Topic(name)
	file, end, found := findBatch(m.Disk(), partition, offset)
	switch {
	case found == nil || topic == nil:
		return fmt.Errorf("%s has no record at offset %d of %s in its segment files; "+
			"under load, a record takes up to 1s to reach them", m.Name(), offset, partition)
	case found.Check() != nil:
		return fmt.Errorf("that batch is already corrupt on %s", m.Name())
	case !m.Disk().Corrupt(file, end-1, 1):
		return fmt.Errorf("%s is syncing %s; wait a moment first", m.Name(), file)
	}
	text := fmt.Sprintf("has a flipped bit in %s, in the batch with offset %d", partition, offset)
	j.announce(in, text, m)()
	j.stage.diskCorrupted(m, kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(index)})
	return nil
}

// findBatch returns the batch with an offset, its segment file and the position at which it ends.
func findBatch(d *disk.Disk, dir string, offset kafka.Offset) (string, int64, batch.Batch) {
	for _, name := range d.Names(dir) {
		if !strings.HasSuffix(name, ".log") {
			continue
		}
		file := dir + "/" + name
		contents, _ := d.Contents(file)
		b, rest, err := batch.Next(contents)
		for ; err == nil && len(b) >= batch.HeaderSize; b, rest, err = batch.Next(rest) {
			if b.BaseOffset() <= offset && offset <= b.LastOffset() {
				return file, int64(len(contents) - len(rest)), b
			}
		}
	}
	return "", 0, nil
}
