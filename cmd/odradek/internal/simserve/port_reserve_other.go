//go:build !linux

package simserve

import "net"

// reservation holds nothing: on macOS, connections to a socket that is bound but does not listen
// time out instead of being refused.
type reservation struct{}

func reserveSocket(number int) (r reservation, bound int, err error) {
	l, err := r.listen(addressOf(number))
	if err != nil {
		return r, 0, err
	}
	return r, l.Addr().(*net.TCPAddr).Port, l.Close()
}

func (reservation) listen(address string) (net.Listener, error) {
	return net.Listen("tcp4", address)
}

func (reservation) release() {}

func stopListening(l *net.TCPListener) { l.Close() }
