package metrics

import (
	"cmp"
	"context"
	"encoding/binary"
	"io"
	"net"

	"odradek/broker"
	"odradek/core/env"
	"odradek/node/internal/health"
)

// dial returns an in-process connection whose requests go to broker.Shard.AskForMetrics.
func (s *Server) dial(_ context.Context, _, address string) (net.Conn, error) {
	shards := s.shards.Load()
	if shards == nil {
		return nil, net.ErrClosed
	}
	client, server := net.Pipe()
	go func() { // ends with the connection
		defer server.Close()
		for relay(s.ctx, shards, server, env.Address(address)) == nil {
		}
	}()
	return client, nil
}

// relay handles one request.
func relay(ctx context.Context, shards *health.Shards, conn net.Conn, to env.Address) error {
	var length uint32
	if err := binary.Read(conn, binary.BigEndian, &length); err != nil {
		return err
	}
	request := make([]byte, length)
	if _, err := io.ReadFull(conn, request); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, scrapeTimeout)
	defer cancel()
	response, err := health.Call(ctx, shards, func(first *broker.Shard, done func([]byte)) {
		first.AskForMetrics(to, request, done)
	})
	if response == nil {
		return cmp.Or(err, io.EOF)
	}
	_, err = conn.Write(response)
	return err
}
