package trace

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"math/bits"

	"odradek/core/kafka"
	"odradek/sim/internal/directed"
	"odradek/sim/internal/disturbance"
)

// Window is the number of events between two checkpoints. It is small enough that a person can read
// all events of the window in which two runs diverge, and large enough to make checkpoints cheap.
const Window = 4096

// Trace is the record of one run.
type Trace struct {
	// Disturbances records the effects of faults, for the simulator's own checkers.
	Disturbances *disturbance.Ledger
	// Directed records the faults that the scenarios of a campaign inject. It is nil elsewhere.
	Directed *directed.Ledger
	// Recording, if not nil, records the run in full.
	Recording *Recording

	hash        uint64
	events      uint64
	checkpoints []uint64

	noted  uint64
	notes  notes
	alarms notes
	logged notes

	watchFrom, watchTo uint64
	lines              []string
	namer              func(kind uint16, lane int32) string
}

// New creates a trace. name formats an event's kind and lane. It is called only for the events
// selected by Watch.
func New(seed uint64, name func(kind uint16, lane int32) string) *Trace {
	return &Trace{
		hash: mix(0x6F64726164656B00, seed), namer: name,
		notes: notes{limit: storyMax}, alarms: notes{limit: alarmsMax},
		logged: notes{limit: loggedMax},
	}
}

// Event adds a scheduler event to the hash.
func (t *Trace) Event(at kafka.Instant, kind uint16, lane int32, a, b uint64) {
	h := mix(t.hash, uint64(at))
	h = mix(h, uint64(kind)<<32|uint64(uint32(lane)))
	t.hash = mix(mix(h, a), b)
	t.events++
	if t.Watching() {
		t.watched(at, kind, lane, a, b)
	}
	if t.events%Window == 0 {
		t.checkpoints = append(t.checkpoints, t.hash)
	}
}

// Number adds a number to the hash.
func (t *Trace) Number(x uint64) { t.hash = mix(t.hash, x) }

// Text adds a string to the hash.
func (t *Trace) Text(text string) {
	h := mix(t.hash, uint64(len(text)))
	for i := 0; i < len(text); i++ {
		h = (h ^ uint64(text[i])) * 0x100000001B3
	}
	t.hash = mix(h, uint64(len(text)))
}

// Bytes adds a digest of p to the hash.
func (t *Trace) Bytes(p []byte) { t.hash = mix(t.hash, Digest(p)) }

// Digest returns a fast 64-bit hash of p that is the same in every process.
func Digest(p []byte) uint64 {
	a, b := uint64(len(p))^0x9E3779B97F4A7C15, uint64(0xD1B54A32D192ED03)
	for len(p) >= 16 {
		a = mix(a, binary.LittleEndian.Uint64(p))
		b = mix(b, binary.LittleEndian.Uint64(p[8:]))
		p = p[16:]
	}
	for _, c := range p {
		a = (a ^ uint64(c)) * 0x100000001B3
	}
	return mix(a, b)
}

// mix folds x into h, using both halves of a 128-bit product.
func mix(h, x uint64) uint64 {
	high, low := bits.Mul64(h^0xA0761D6478BD642F, x^0xE7037ED1A0B428DB)
	return high ^ low ^ bits.RotateLeft64(h, 23)
}

// Events returns the number of events so far.
func (t *Trace) Events() uint64 { return t.events }

// Checkpoints returns the rolling hash after each Window events.
func (t *Trace) Checkpoints() []uint64 { return t.checkpoints }

// Sum returns the hash of the whole run: SHA-256 over the checkpoints, the event count and the
// final rolling hash.
func (t *Trace) Sum() string {
	p := make([]byte, 0, 8*(len(t.checkpoints)+2))
	for _, c := range t.checkpoints {
		p = binary.BigEndian.AppendUint64(p, c)
	}
	p = binary.BigEndian.AppendUint64(p, t.events)
	p = binary.BigEndian.AppendUint64(p, t.hash)
	sum := sha256.Sum256(p)
	return hex.EncodeToString(sum[:])
}
