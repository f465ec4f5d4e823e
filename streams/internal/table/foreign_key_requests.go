package table

import (
	"bytes"

	"github.com/zeebo/xxh3"
)

// valueHash identifies the value of a left row. The zero valueHash means that the row is deleted.
type valueHash [16]byte

// valueHashOf returns the hash of an encoded value.
func valueHashOf(value []byte) valueHash { return xxh3.Hash128(value).Bytes() }

// foreignAction is a set of instructions for the right task.
type foreignAction uint8

const (
	// actionSubscribe reads the right row, and requests a response for each later change.
	actionSubscribe foreignAction = 1 << iota
	// actionUnsubscribe ends a subscription.
	actionUnsubscribe
	// actionRespond requests an immediate response.
	actionRespond
	// actionQuiet sets [foreignResponse.Quiet] in the immediate response.
	actionQuiet

	allActions = actionSubscribe | actionUnsubscribe | actionRespond | actionQuiet
)

// planRequests returns the actions to send to the previous and to the current foreign key
// of a changed left row, in this order. A nil key means that the row is absent or
// references nothing. A zero action is not sent. An action for a nil key reads no
// state, so any right task can handle it.
func planRequests(previous, current []byte, leftJoin bool) (toPrevious, toCurrent foreignAction) {
	toCurrent = actionRespond
	if current != nil {
		toCurrent |= actionSubscribe
	}
	moved := previous != nil && (current == nil || !bytes.Equal(previous, current))
	switch {
	case moved && current == nil && !leftJoin:
		return actionUnsubscribe | actionRespond, 0
	case moved:
		return actionUnsubscribe, toCurrent
	case leftJoin:
		return 0, toCurrent
	default:
		return 0, toCurrent | actionQuiet
	}
}
