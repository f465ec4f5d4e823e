package session

import (
	"math/bits"
	"strings"
	"time"

	"odradek/core/base/budget"
	"odradek/core/task"
)

// The cost of a request is unknown until it has run. So that a cheap request does not wait for
// expensive ones of the same API, its scheduling class combines three predictors:
//
//	the size of its body, rounded to a power of two
//	its application, which is a hash of the client ID without generated words
//	the cost of the connection's previous request of that API and size
const (
	sizeClasses  = 32
	applications = 16
	// A request is expensive from expensiveTimeMin, or if its response has largeResponseBytes.
	expensiveTimeMin   = time.Millisecond
	largeResponseBytes = 32 << 10
)

type cost uint8

const (
	unknownCost cost = iota
	cheap
	expensive
)

// requestShape identifies similar requests of a connection.
type requestShape struct {
	key  int16
	size uint8
}

func shapeOf(key int16, bodyBytes int) requestShape {
	return requestShape{key, uint8(bits.Len(uint(bodyBytes)))}
}

// costHistory is a direct-mapped cache of the costs of a connection's requests.
type costHistory [13]struct {
	shape requestShape
	cost  cost
}

func (h *costHistory) of(shape requestShape) cost {
	if entry := h[int(shape.key)%len(h)]; entry.shape == shape {
		return entry.cost
	}
	return unknownCost
}

func (h *costHistory) record(shape requestShape, used time.Duration, responseBytes int64) {
	entry := &h[int(shape.key)%len(h)]
	entry.shape = shape
	entry.cost = cheap
	if used >= expensiveTimeMin || responseBytes >= largeResponseBytes {
		entry.cost = expensive
	}
}

// application caches the result of budget.Application for a connection's client ID.
type application struct {
	clientID string
	number   int
}

// of returns a number below applications. The last is reserved for brokers, which are otherwise
// unknown until they have authenticated.
func (a *application) of(clientID string) int {
	if isBroker(clientID) {
		return applications - 1
	}
	if clientID != a.clientID {
		a.clientID = clientID
		a.number = budget.Application(clientID) % (applications - 1)
	}
	return a.number
}

func isBroker(clientID string) bool { return strings.HasPrefix(clientID, "broker-") }

// Class returns the scheduling class for a task that serves a request of this connection.
func (s *Session) Class(bodyBytes int) task.Class { return s.classOf(shapeOf(0, bodyBytes)) }

func (s *Session) classOf(shape requestShape) task.Class {
	if s.Follower {
		return task.Priority
	}
	class := int(s.costs.of(shape))
	class = class*applications + s.application.of(s.Caller.ClientID)
	class = class*sizeClasses + int(shape.size)
	return task.Requests + task.Class(class)
}

// prioritize has the network serve a connection from another node ahead of clients.
func (s *Session) prioritize() {
	if conn, ok := s.Conn.(interface{ Prioritize() }); ok { //sim:unreached only netio has queues
		conn.Prioritize()
	}
}
