package server_test

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
	"odradek/sim/server"
)

// expectOpenableByKafka waits for a node to exit, and checks that it left a clean shutdown marker
// and no journal, so that Apache Kafka could open its directory.
func (r *rig) expectOpenableByKafka(n *server.Node) {
	r.t.Helper()
	r.world.RunWhile(r.world.Now().Plus(time.Minute), n.Up)
	names := n.Disk().Names("")
	if n.Up() || strings.Contains(fmt.Sprint(names), "journal") ||
		!slices.Contains(names, ".kafka_cleanshutdown") {
		r.t.Fatalf("up: %v, halted by %v, files %v", n.Up(), n.LastWord(), names)
	}
}

func (r *rig) expectToRejoin(nodes ...*server.Node) {
	r.t.Helper()
	for _, n := range nodes {
		n.ComeBack()
	}
	r.world.RunFor(15 * time.Second)
	if p := r.partition(r.nodes[0], "orders"); len(p.ISR) != 3 {
		r.t.Errorf("ISR %v", p.ISR)
	}
}

func TestAStopAtAnyPointOfStartupLeavesNoJournal(t *testing.T) {
	suite.LongOnly(t)
	s := newAdminScript(t)
	_, n, _ := s.roles()
	s.create(n, "orders", 1, 2, 3)
	n.KeepDown()
	n.Stop()
	s.expectOpenableByKafka(n)
	for delay, served := 100*time.Microsecond, false; !served; delay += delay / 3 {
		n.Start()
		s.world.RunFor(delay)
		served = n.Serves()
		n.Stop()
		s.expectOpenableByKafka(n)
	}
	s.expectToRejoin(n)
}

func TestACrashedNodeStopsWithoutAQuorum(t *testing.T) {
	suite.LongOnly(t)
	s := newAdminScript(t)
	n := s.nodes[0]
	s.create(n, "orders", 1, 2, 3)
	for _, n := range s.nodes {
		s.kill(n, 0)
	}
	n.Start()
	s.world.RunFor(5 * time.Second)
	n.Stop()
	s.expectOpenableByKafka(n)
	// The clean shutdown marker must hold broker epoch -1, because a valid epoch would hide the
	// earlier crash from the controller.
	if text, _ := n.Disk().Contents(".kafka_cleanshutdown"); !bytes.Contains(text, []byte(":-1,")) {
		t.Errorf("marker: %s", text)
	}
	s.expectToRejoin(s.nodes...)
}

func TestARejectedRegistrationLeavesNoJournal(t *testing.T) {
	s := newAdminScript(t)
	other, n, _ := s.roles()
	s.create(n, "orders", 1, 2, 3)
	s.kill(n, 15*time.Second)
	own, _ := n.Disk().Contents("meta.properties")
	foreign, _ := other.Disk().Contents("meta.properties")
	id := regexp.MustCompile(`directory\.id=.*`)
	n.Disk().Put("meta.properties", id.ReplaceAll(own, id.Find(foreign)))
	n.Start()
	if s.expectOpenableByKafka(n); !errors.Is(n.LastWord(), kafka.ErrInvalidRegistration) {
		t.Errorf("halted by %v", n.LastWord())
	}
	n.Disk().Put("meta.properties", own)
	s.expectToRejoin(n)
}
