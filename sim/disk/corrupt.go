package disk

import (
	"slices"

	"odradek/sim/fault"
)

// Corrupt flips the bits of mask in one byte of a file, on the device and in the page cache. Reads
// see the change at once, whereas FlipBit changes only the device. It returns false if the byte
// does not exist or the file is being synced.
func (d *Disk) Corrupt(name string, position int64, mask byte) bool {
	e, _, err := d.lookup(name)
	if err != nil || e.file == nil || position >= e.file.size {
		return false
	}
	n, i := e.file, int(position/pageSize)
	if n.cache[i] == nil || n.flags[i]&diverged != 0 || n.syncs > 0 {
		return false
	}
	flipped := func(old *page) *page {
		g := d.pages.copyOf(old)
		g.data[position%pageSize] ^= mask
		d.pages.drop(old)
		return g
	}
	d.record(fault.DiskBitRot, "a bit flips in %s, byte %d", name, position)
	d.harm.Flips++
	d.noteCorruption(name)
	n.cache[i], n.tracker = flipped(n.cache[i]), nil
	value := n.cache[i].data[position%pageSize]
	if undone := slices.Index(n.wrong, wrongByte{position, value ^ mask}); undone >= 0 {
		n.wrong = slices.Delete(n.wrong, undone, undone+1)
	} else {
		n.wrong = append(n.wrong, wrongByte{position, value})
	}
	if position < n.durableSize && n.platter[i] != nil {
		n.platter[i] = flipped(n.platter[i])
	}
	return true
}
