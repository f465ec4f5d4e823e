package foreignkey

import (
	"bytes"

	"github.com/zeebo/xxh3"
)

// Hash identifies the value of a left row. The zero Hash means that the row is deleted.
type Hash [16]byte

// HashOf returns the hash of an encoded value.
func HashOf(value []byte) Hash { return xxh3.Hash128(value).Bytes() }

// Action is a set of instructions for the right task.
type Action uint8

const (
	// Subscribe reads the right row, and requests a response for each later change.
	Subscribe Action = 1 << iota
	// Unsubscribe ends a subscription.
	Unsubscribe
	// Respond requests an immediate response.
	Respond
	// Quiet sets [Response.Quiet] in the immediate response.
	Quiet

	allActions = Subscribe | Unsubscribe | Respond | Quiet
)

// Plan returns the actions to send to the previous and to the current foreign key
// of a changed left row, in this order. A nil key means that the row is absent or
// references nothing. A zero action is not sent. An action for a nil key reads no
// state, so any right task can handle it.
func Plan(previous, current []byte, leftJoin bool) (toPrevious, toCurrent Action) {
	toCurrent = Respond
	if current != nil {
		toCurrent |= Subscribe
	}
	moved := previous != nil && (current == nil || !bytes.Equal(previous, current))
	switch {
	case moved && current == nil && !leftJoin:
		return Unsubscribe | Respond, 0
	case moved:
		return Unsubscribe, toCurrent
	case leftJoin:
		return 0, toCurrent
	default:
		return 0, toCurrent | Quiet
	}
}
