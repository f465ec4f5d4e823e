package loopback

import "net"

// FreeAddress returns a TCP address on 127.0.0.1 that is not in use. It leaves a connection to the
// port in TIME_WAIT, so that Linux does not assign the port again for a minute. The server must
// bind it with SO_REUSEADDR, as servers normally do.
func FreeAddress() (string, error) {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	defer free.Close()
	client, err := net.Dial("tcp", free.Addr().String())
	if err != nil {
		return "", err
	}
	defer client.Close()
	server, err := free.Accept()
	if err != nil {
		return "", err
	}
	return free.Addr().String(), server.Close() // the side that closes first enters TIME_WAIT
}

// MustFreeAddress is like FreeAddress, but fails the test on an error.
func MustFreeAddress(t interface{ Fatal(...any) }) string {
	address, err := FreeAddress()
	if err != nil {
		t.Fatal(err)
	}
	return address
}
