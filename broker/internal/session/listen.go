package session

import (
	"fmt"
	"strconv"
	"strings"

	"odradek/controller"
	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/core/shard"
	"odradek/core/task"
)

const (
	// unsentBytesMax is the unsent output above which a connection is paused. It is slightly more than
	// one full fetch response.
	unsentBytesMax = 64 << 20
	// queuedBytesDefault limits a node's buffered request bytes if queued.max.request.bytes is not
	// positive.
	queuedBytesDefault = 512 << 20
)

// Listen binds every listener on every shard and returns the listeners with their actual ports.
// Connections stay paused until Serve.
func (s *Server) Listen(t *task.Task) ([]config.Listener, error) {
	s.OverrideConnectionLimits(controller.ViewOf(s.Context).Layers())
	s.LimitConnections()

	listeners := append([]config.Listener(nil), s.Node.Listeners...)
	for i := range listeners {
		l := &listeners[i]
		port, err := s.listenAt(l.Name, l.Address())
		if err != nil {
			return nil, fmt.Errorf("listener %s: %w", l.Name, err)
		}
		l.Port = port
		if l.AdvertisedPort == 0 {
			l.AdvertisedPort = port
		}
		s.advertiseWildcard(l)
	}
	errs := make([]error, s.World.Shards.Count())
	s.shards.OnAll(t, "listen", func(_ *task.Task, other *Server) {
		if other == s {
			return
		}
		for _, l := range listeners {
			if _, err := other.listenAt(l.Name, l.Address()); err != nil {
				errs[other.Index()] = fmt.Errorf("listener %s: %w", l.Name, err)
			}
		}
	})
	for _, err := range errs {
		if err != nil {
			return nil, err
		}
	}
	return listeners, nil
}

// advertiseWildcard sets the advertised host of a wildcard listener, so that other nodes can reach
// it.
func (s *Server) advertiseWildcard(l *config.Listener) {
	if l.AdvertisedHost != "" || s.Node.Cluster == nil {
		return
	}
	l.AdvertisedHost = config.StaticLayers(s.Static).WildcardHost(s.Node.Cluster)
	if l.AdvertisedHost != "" {
		s.World.Log.Info("advertising a default host; advertised.listeners overrides it",
			"listener", l.Name, "address", config.JoinHostPort(l.AdvertisedHost, l.AdvertisedPort))
	}
}

// listenAt opens one listener on this shard.
func (s *Server) listenAt(name, address string) (port uint16, err error) {
	return s.listenWith(address, &acceptor{server: s, listener: name})
}

func (s *Server) listenWith(address string, a *acceptor) (port uint16, err error) {
	if a.subjects, err = s.newSubjectMapper(a.listener); err != nil {
		return 0, err
	}
	options := env.Options{
		FrameBytesMax:    s.Node.SocketRequestMaxBytes,
		UnsentBytesMax:   unsentBytesMax,
		BufferedBytesMax: s.queuedBytesMax(),
		TLS:              s.TLSOf(a.listener),
		Listener:         a.listener,

		SendBufferBytes:    s.Node.SocketSendBufferBytes,
		ReceiveBufferBytes: s.Node.SocketReceiveBufferBytes,
	}
	a.encrypted = options.TLS != ""
	if a.sasl = s.Node.Listener(a.listener).SASL; a.sasl != nil {
		options.InitialFrameBytesMax = a.sasl.ReceiveBytesMax
	}
	l, err := s.World.Network.Listen(env.Address(address), options, a)
	if err != nil {
		return 0, err
	}
	s.listeners = append(s.listeners, l)
	at := string(l.Address())
	number, err := strconv.ParseUint(at[strings.LastIndexByte(at, ':')+1:], 10, 16)
	return uint16(number), err
}

// queuedBytesMax returns this shard's limit on buffered request bytes.
func (s *Server) queuedBytesMax() int64 {
	shards := s.World.Shards.Count()
	if configured := s.Node.QueuedMaxRequestBytes; configured > 0 {
		return configured / int64(shards)
	}
	// Part of the request memory is reserved so that each connection can buffer 4 KiB. With less than
	// shareMin bytes per shard, that guarantee is lost, and a few long polls can starve the requests
	// of other nodes.
	const shareMin = 16 << 10
	return int64(max(shareMin, s.MemoryShare(shard.RequestMemoryDivisor, queuedBytesDefault/shards)))
}

// Serve starts serving clients and resumes the connections accepted during startup.
func (s *Server) Serve() {
	s.Serving = true
	if network, ok := s.World.Network.(responseMemory); ok { //sim:unreached only netio counts it
		s.limitResponses(network)
	}
	for _, early := range s.early {
		early.updatePause()
	}
	s.early = nil
	if s.Node.ConnectionsMaxIdleMs > 0 {
		s.World.Loop.Spawn("close idle connections", s.closeIdleLoop)
	}
	if s.shedder.network != nil && s.Index() == 0 { //sim:unreached only netio bounds connections
		s.World.Loop.Spawn("watch descriptors", s.watchDescriptors)
	}
}

// CloseListeners stops accepting connections.
func (s *Server) CloseListeners() {
	for _, l := range s.listeners {
		l.Close()
	}
}

// ListenAsController opens the controller listener, which does not wait for Serve.
func (s *Server) ListenAsController() error {
	l := s.Node.Cluster.Controllers
	_, err := s.listenWith(l.Address(), &acceptor{server: s, listener: l.Name, controller: true})
	return err
}
