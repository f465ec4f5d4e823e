package live

import (
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"testing"
	"time"
)

// This process plays node 2, and then a client, of a node 1 that sends back what it gets.
func TestRelayHoldsOnlyLinksBetweenNodes(t *testing.T) {
	echo, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer echo.Close()
	go func() { // ends with the relays
		if c, err := echo.Accept(); err == nil {
			_, _ = io.Copy(c, c)
		}
	}()
	r := newRelays()
	defer r.close()
	address, err := r.add(1, echo.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	c, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	node := func(id, pid int) *Process {
		return &Process{Self: Member{ID: id}, command: &exec.Cmd{Process: &os.Process{Pid: pid}}}
	}
	one, two, three := node(1, -1), node(2, os.Getpid()), node(3, -3)
	for _, step := range []struct {
		name string
		cut  *Process
		all  []*Process
		held bool
	}{
		{"who is called is cut off", one, []*Process{one, two, three}, true},
		{"who calls is cut off", two, []*Process{one, two, three}, true},
		{"a third one is cut off", three, []*Process{one, two, three}, false},
		{"a client calls", one, []*Process{one, three}, false},
	} {
		r.cutOff(step.cut, step.all)
		_, _ = c.Write([]byte{7}) // a failure shows below
		if step.held {
			_ = c.SetReadDeadline(time.Now().Add(100 * time.Millisecond))
			if _, err := c.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
				t.Fatalf("%s: it is not held: %v", step.name, err)
			}
			r.mend()
		}
		_ = c.SetReadDeadline(time.Now().Add(time.Minute))
		if _, err := c.Read(make([]byte, 1)); err != nil {
			t.Fatalf("%s: %v", step.name, err)
		}
		r.mend()
	}
}
