package bench

import (
	"context"
	"net"

	"odradek/client/rawconn"
	"odradek/core/base/units"
)

// prebuiltLoad describes raw connections that each send the same batch repeatedly.
type prebuiltLoad struct {
	// batchBytes is the maximum size of the batch, and valueBytes the size of each record's value.
	batchBytes, valueBytes units.ByteSize
	// inFlight counts the requests of one connection.
	inFlight int
}

// defaultPrebuilt has the defaults of odradek bench records.
var defaultPrebuilt = prebuiltLoad{batchBytes: 1 << 20, valueBytes: recordBytes, inFlight: 2}

// build returns the batch and its record count.
func (p *prebuiltLoad) build() (batch []byte, records int64) {
	return buildBatch(int(p.batchBytes), int(p.valueBytes))
}

// partitions returns the partitions of a topic once their leaders serve requests.
func (c *localCluster) partitions(ctx context.Context, t topic) ([]rawPartition, error) {
	var leaders []string
	err := c.await(ctx, "find the leaders of "+t.name, func(ctx context.Context) (err error) {
		leaders, err = rawLeaders(ctx, c.admin, t.name)
		return err
	})
	return rawPartitions(t.name, leaders), err
}

// sendBatches sends a batch count times on a new connection, and waits for the acknowledgements.
func sendBatches(ctx context.Context, to rawPartition, batch []byte, count int64,
	inFlight int) error {
	conn, err := dial(ctx, to.Leader)
	if err != nil {
		return err
	}
	return repeatBatch(rawconn.NewPipeline(conn, inFlight), to, batch, count, nil)
}

// dial opens a connection that is closed when ctx is done.
func dial(ctx context.Context, address string) (*rawconn.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return rawconn.New(ctx, conn), nil
}
