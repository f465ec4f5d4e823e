package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"odradek/jepsen/oracle"
)

// tcpTransport connects to a broker over TCP.
type tcpTransport struct{ bootstrap string }

const (
	dialTimeout = 5 * time.Second
	// replyTimeout is the time after which a request counts as having no response. It exceeds the
	// longest wait that any script requests.
	replyTimeout = 2 * oracle.LongestWaitMillis * time.Millisecond
	// replyBytesMax is far above the size of any scripted response.
	replyBytesMax = 64 << 20
)

func (t tcpTransport) Connect() (oracle.Conn, error) { return dial(t.bootstrap) }

// clusterTransport also connects to the controllers.
type clusterTransport struct {
	tcpTransport
	controllers []string
}

func (t clusterTransport) Controllers() int { return len(t.controllers) }

func (t clusterTransport) Controller(i int) (oracle.Conn, error) { return dial(t.controllers[i]) }

func dial(address string) (oracle.Conn, error) {
	conn, err := net.DialTimeout("tcp", address, dialTimeout)
	if err != nil {
		return nil, err
	}
	return &tcpConn{conn: conn}, nil
}

func (tcpTransport) Pause(millis int64) { time.Sleep(time.Duration(millis) * time.Millisecond) }

type tcpConn struct{ conn net.Conn }

func (c *tcpConn) Send(frame []byte) error {
	if err := c.conn.SetWriteDeadline(time.Now().Add(replyTimeout)); err != nil {
		return err
	}
	_, err := c.conn.Write(frame)
	return err
}

func (c *tcpConn) Receive() (reply []byte, closed bool, err error) {
	if err := c.conn.SetReadDeadline(time.Now().Add(replyTimeout)); err != nil {
		return nil, false, err
	}
	var head [4]byte
	if _, err := io.ReadFull(c.conn, head[:]); err != nil {
		return classifyReadError(err)
	}
	length := binary.BigEndian.Uint32(head[:])
	if length > replyBytesMax {
		return nil, false, fmt.Errorf("invalid response size: %d bytes", length)
	}
	reply = make([]byte, length)
	if _, err := io.ReadFull(c.conn, reply); err != nil {
		return classifyReadError(err)
	}
	return reply, false, nil
}

// Close ignores the error, because there is nothing to flush.
func (c *tcpConn) Close() { _ = c.conn.Close() }

// classifyReadError distinguishes a timeout from a closed connection. A reset counts as closed.
func classifyReadError(err error) ([]byte, bool, error) {
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return nil, false, oracle.ErrNoReply
	}
	return nil, true, nil
}
