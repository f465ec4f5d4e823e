package bridge

import (
	"bufio"
	"net"
	"strings"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
)

func TestFullDiskIsReportedOnce(t *testing.T) {
	connected(t, func(t *testing.T, c *Cluster, _ *Process, conn net.Conn) {
		notices := 0
		count := func(e Event) {
			if e.Kind == Notice && e.Who == "broker-1" && strings.Contains(e.Text, "retention") {
				notices++
			}
		}
		c.Do(func() { c.Observe(Observer{Event: count}) })
		in := bufio.NewReader(conn)
		for round := 1; round <= 2; round++ {
			c.Do(func() { c.Nodes[0].Disk().Squeeze(6 * valueBytes) })
			for i := range 24 {
				suite.Must(conn.Write(frameOf(produceRequest(-1), i)))
				suite.Must(readFrame(in))
			}
			c.Do(c.Nodes[0].Disk().Unsqueeze)
			suite.NoError(t, c.Wait(t.Context(), fullDiskQuiet+time.Second, nil))
			c.Do(func() {
				if notices != round {
					t.Errorf("%d notices after the disk has filled %d times", notices, round)
				}
			})
		}
	})
}
