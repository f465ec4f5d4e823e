package session

import (
	"odradek/broker/internal/authorize"
	"odradek/broker/internal/quotas"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/sasl"
	"odradek/core/shard"
)

// Dispatcher receives the requests of all connections.
type Dispatcher interface {
	// Dispatch begins a request. It must resolve the ticket exactly once and release the frame,
	// and must not keep r.
	Dispatch(k Ticket, r *RawRequest)
	// Disconnected reports that a broker's connection to the controller listener has closed.
	Disconnected(id kafka.BrokerID)
}

// Server owns the listeners and connections of a shard.
type Server struct {
	*shard.Context
	// LocalSecret, if not empty, enables sasl.MechanismLocal.
	LocalSecret string
	// Kerberos verifies the tickets of GSSAPI.
	Kerberos   sasl.Acceptor
	shards     shard.Siblings[*Server]
	access     *authorize.Control
	quotas     *quotas.Manager
	dispatcher Dispatcher

	listeners []env.Listener
	sessions  sessionList
	shedder   shedder
	// early are the connections that opened before the node was ready.
	early []*Session
	auth  authShared
	// received is the request being dispatched. A local variable would escape to the heap.
	received RawRequest

	lanes map[laneKey]*lane
	turns turnStats
	// responses is nil if the network does not count response memory.
	responses        responseMemory
	responseBytesMax int64
	// These are the constants of the same names, unless the simulator has lowered them.
	laneWidth, inlineRequestBytesMax, inlineElementsMax int

	// Scratch is the buffer in which a response is encoded; the connection copies it.
	Scratch []byte
	chunk   [1]env.Chunk
}

// New returns the Server of a shard.
func New(ctx *shard.Context, control *authorize.Control, limits *quotas.Manager,
	dispatcher Dispatcher, keys sasl.KeySource) *Server {
	s := &Server{Context: ctx, access: control, quotas: limits, dispatcher: dispatcher,
		auth: authShared{nonces: ctx.World.Random.Fork("nonces"), keys: keys}}
	s.shards = shard.Register(ctx, s)
	s.lanes = map[laneKey]*lane{}
	w := ctx.World
	s.laneWidth = w.Limit("reports in a lane", 1, laneWidth)
	s.inlineRequestBytesMax = w.Limit("request bytes decoded on the shard", 16, inlineRequestBytesMax)
	s.inlineElementsMax = w.Limit("response elements encoded on the shard", 1, inlineElementsMax)
	s.shedder.network, _ = w.Network.(descriptorBound)
	w.Loop.ObserveTurn = s.observeTurn
	return s
}

// AddRoutes registers the handlers of this package.
func (s *Server) AddRoutes(routes Routes) {
	Route(routes, s.saslHandshake)
	Route(routes, s.saslAuthenticate)
}
