package simserve

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"syscall"
	"testing"

	"odradek/dev/testkit/suite"
)

func TestPortStaysReservedWhileItRefuses(t *testing.T) {
	port := suite.Must(reserveBrokerPort(0))
	number := int(netip.MustParseAddrPort(port.Address()).Port())
	for range 3 {
		suite.NoError(t, port.Listen(func(c net.Conn) { c.Close() }, func(err error) { t.Error(err) }))
		conn := suite.Must(net.Dial("tcp", port.Address()))
		suite.Must(io.ReadAll(conn))
		conn.Close()

		port.Refuse()
		if _, err := net.Dial("tcp", port.Address()); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Fatalf("connect: %v", err)
		}
		if _, err := net.Listen("tcp", port.Address()); !errors.Is(err, syscall.EADDRINUSE) {
			t.Fatalf("another server: %v", err)
		}
		if _, err := reserveBrokerPort(number); !errors.Is(err, syscall.EADDRINUSE) {
			t.Fatalf("another run: %v", err)
		}
	}
	port.Close()
	suite.Must(reserveBrokerPort(number)).Close() // despite the connections in TIME_WAIT
}
