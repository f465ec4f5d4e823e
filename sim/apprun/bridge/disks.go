package bridge

import (
	"fmt"
	"time"
)

// fullDiskQuiet is how long a disk must have had space before it is reported again.
const fullDiskQuiet = time.Minute

// watchDisks reports each disk that becomes full. Its broker returns a retriable error, so clients
// show only a timeout.
func (c *Cluster) watchDisks() {
	text := fmt.Sprintf("the %d GiB disk is full; set retention.ms or retention.bytes on topics, "+
		"or delete topics", diskBytes>>30)
	quietUntil := make([]time.Duration, len(c.Nodes))
	c.Observe(Observer{Tick: func() {
		for i, n := range c.Nodes {
			if !n.Disk().Full() {
				continue
			}
			if c.Now() >= quietUntil[i] {
				c.Emit(Event{Kind: Notice, Who: n.Name(), Text: text})
			}
			quietUntil[i] = c.Now() + fullDiskQuiet
		}
	}})
}
