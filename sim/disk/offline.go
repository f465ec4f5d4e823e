package disk

import (
	"odradek/core/assert"
	"odradek/sim/fault"
)

// The methods in this file model an operator or external tool working on the disk while no
// simulated program runs. Their effects are immediately durable and not subject to faults.

// Names returns the sorted names in a directory, or nil if it does not exist.
func (d *Disk) Names(dir string) []string {
	found, err := d.directoryNamed(dir)
	if err != nil {
		return nil
	}
	var names []string
	for _, e := range found.visible {
		names = append(names, e.name)
	}
	return names
}

// Contents returns a file's contents. ok is false if the file does not exist.
func (d *Disk) Contents(name string) (bytes []byte, ok bool) { return d.ContentsFrom(name, 0) }

// ContentsFrom is like Contents, but omits the bytes before position.
func (d *Disk) ContentsFrom(name string, position int64) (bytes []byte, ok bool) {
	e, _, err := d.lookup(name)
	if err != nil || e.file == nil {
		return nil, false
	}
	bytes = make([]byte, max(e.file.size-position, 0))
	e.file.read(bytes, position)
	return bytes, true
}

// DurableContents is like Contents, but ignores the writes and renames that are not yet durable.
func (d *Disk) DurableContents(name string) (bytes []byte, ok bool) {
	dir, last, err := d.walk(name)
	if err != nil {
		return nil, false
	}
	i, exists := find(dir.durable, last)
	if !exists || dir.durable[i].file == nil {
		return nil, false
	}
	return dir.durable[i].file.stored(), true
}

// Put creates or replaces a file, creating its parent directory if necessary.
func (d *Disk) Put(name string, contents []byte) {
	d.record(fault.DiskBitRot, "%s is replaced by %d bytes", name, len(contents))
	defer d.scheduler.Trace.Directed.Mute()()
	old, _ := d.Contents(name)
	d.RemoveAll(name)
	dir, last, err := d.walk(name)
	if err != nil {
		d.link(d.root, entry{name: name[:len(name)-len(lastPart(name))-1], dir: &directory{}})
		dir, last, err = d.walk(name)
	}
	assert.That(err == nil, "the file is in the root or a direct subdirectory")
	d.numbers++
	n := &inode{disk: d, number: d.numbers, label: name, kind: d.kindOf(name)}
	n.wrong = firstChange(old, contents)
	_, err = n.write(contents, 0)
	assert.That(err == nil, "the disk has space for the file")
	n.settle(n.freeze(nil))
	n.settleSize(n.size)
	d.link(dir, entry{name: last, file: n})
	d.syncEntries(d.root, d.changeCount)
	d.syncEntries(dir, d.changeCount)
}

func lastPart(name string) string {
	for i := len(name) - 1; i >= 0; i-- {
		if name[i] == '/' {
			return name[i+1:]
		}
	}
	return name
}
