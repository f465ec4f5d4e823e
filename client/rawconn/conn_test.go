package rawconn

import (
	"errors"
	"io"
	"net"
	"testing"
)

func TestReceiveNamesOtherProtocols(t *testing.T) {
	for response, want := range map[string]error{
		"\x15\x03\x03\x00":         ErrTLSAlert,
		"HTTP/1.1 400 Bad Request": errHTTP,
	} {
		client, server := net.Pipe()
		go io.WriteString(server, response)
		conn := New(t.Context(), client)
		if _, err := conn.Receive(); !errors.Is(err, want) {
			t.Errorf("%q: got %v, want %v", response, err, want)
		}
		conn.Close()
	}
}
