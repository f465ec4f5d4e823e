package loopback

import "net"

// FreeAddress returns a TCP address on 127.0.0.1 that is not in use. The port is not reserved, so
// another process can, rarely, bind it first.
func FreeAddress() (string, error) {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	return free.Addr().String(), free.Close()
}
