package broker

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestRestoredMetadataReusesNoProducerID(t *testing.T) {
	for name, c := range map[string]struct {
		online, absent bool
	}{
		"offline backup":         {},
		"snapshot of a live run": {online: true},
		"a disk is absent":       {absent: true},
	} {
		t.Run(name, func(t *testing.T) {
			n := newDiskNode(t)
			n.advance(time.Second)
			backup := n.disks["m"].Kill()
			if !c.online {
				n.stop()
				backup = n.disks["m"]
				n.boot("m", "a", "b")
			}
			used := map[int64]bool{}
			for range 3 { // each round restores the same backup
				r := n.response(kmsg.NewPtrInitProducerIDRequest()).(*kmsg.InitProducerIDResponse)
				if r.ErrorCode != 0 || used[r.ProducerID] {
					t.Fatalf("producer ID %d, error %d; earlier IDs: %v", r.ProducerID, r.ErrorCode, used)
				}
				used[r.ProducerID] = true
				n.advance(time.Second)
				n.stop()
				if n.disks["m"] = backup; c.absent {
					n.boot("m", "a")
					n.stop()
				}
				n.boot("m", "a", "b")
			}
		})
	}
}
