package recovery

import "encoding/binary"

// encoder appends varints, and strings that follow their length.
type encoder []byte

func (e *encoder) number(n int64) { *e = binary.AppendVarint(*e, n) }

func (e *encoder) count(n int) { e.number(int64(n)) }

func (e *encoder) flag(set bool) {
	if set {
		e.number(1)
	} else {
		e.number(0)
	}
}

func (e *encoder) text(s string) {
	e.count(len(s))
	*e = append(*e, s...)
}

// numbers appends the differences between neighbours, which are small for a topic's offsets.
func (e *encoder) numbers(all []int64) {
	e.count(len(all))
	var previous int64
	for _, n := range all {
		e.number(n - previous)
		previous = n
	}
}

// decoder is the inverse of encoder. For malformed data, it returns zeros and sets failed.
type decoder struct {
	data   []byte
	failed bool
}

func (d *decoder) number() int64 {
	n, size := binary.Varint(d.data)
	if size <= 0 {
		d.failed = true
		return 0
	}
	d.data = d.data[size:]
	return n
}

// count reads the length of a list whose elements have at least one byte.
func (d *decoder) count() int {
	n := d.number()
	if n < 0 || n > int64(len(d.data)) {
		d.failed = true
		return 0
	}
	return int(n)
}

func (d *decoder) flag() bool { return d.number() != 0 }

func (d *decoder) text() string {
	n := d.count()
	s := string(d.data[:n])
	d.data = d.data[n:]
	return s
}

func (d *decoder) numbers() (all []int64) {
	var n int64
	for range d.count() {
		n += d.number()
		all = append(all, n)
	}
	return all
}
