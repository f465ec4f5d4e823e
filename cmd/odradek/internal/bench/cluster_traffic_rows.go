package bench

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/internal/cli"
	"odradek/core/batch"
)

// clients says which clients run during a turn.
type clients int

const (
	producerOnly clients = iota
	// consumerOnly repeatedly reads records that were written before the first turn.
	consumerOnly
	// producerAndConsumer has a consumer that tails all partitions.
	producerAndConsumer
)

// trafficRow is one load of bench traffic.
type trafficRow struct {
	name       string
	codec      batch.Codec
	partitions int
	clients    clients
	// batchBytes, if set, replaces the producer's limit on the size of an uncompressed batch.
	batchBytes int32
	// tls applies to the clients and to replication.
	tls bool
	// configs are the settings of the topic.
	configs map[string]*string
	// optional rows run only if they are named.
	optional bool
}

// headerOnly is a topic setting that Apache Kafka does not have.
var headerOnly = map[string]*string{"compressed.batch.validation": new("header")}

// trafficRows are in the order of measurement. Large topics are last, because they leave the most
// behind in the --against cluster, and the last topic need not be deleted.
var trafficRows = []trafficRow{
	{name: "lz4", codec: batch.LZ4, partitions: 6},
	{name: "snappy", codec: batch.Snappy, partitions: 6},
	{name: "zstd", codec: batch.Zstd, partitions: 6},
	{name: "gzip", codec: batch.Gzip, partitions: 6},
	{name: "zstd-header", codec: batch.Zstd, partitions: 6, configs: headerOnly, optional: true},
	{name: "gzip-header", codec: batch.Gzip, partitions: 6, configs: headerOnly, optional: true},
	{name: "tls-produce", partitions: 6, tls: true},
	{name: "tls-consume", partitions: 6, clients: consumerOnly, tls: true},
	{name: "lz4-tls", codec: batch.LZ4, partitions: 6, clients: producerAndConsumer, tls: true},
	{name: "tail-100", codec: batch.LZ4, partitions: 100, clients: producerAndConsumer},
	// odradek produce sends batches of about 1 KB to this topic. The benchmark's producer does not
	// parse its input, and without the limit would fill batches of more than twice that size.
	{name: "wide", codec: batch.LZ4, partitions: 1000, batchBytes: 2800},
	{name: "tail-1000", codec: batch.LZ4, partitions: 1000, clients: producerAndConsumer},
	{name: "tail-10000", codec: batch.LZ4, partitions: 10_000, clients: producerAndConsumer,
		optional: true},
}

// selectRows returns the named rows, or the default rows if there are no names.
func selectRows(names []string) (rows []trafficRow, _ error) {
	var known []string
	for _, row := range trafficRows {
		known = append(known, row.name)
		if slices.Contains(names, row.name) || len(names) == 0 && !row.optional {
			rows = append(rows, row)
		}
	}
	for _, name := range names {
		if !slices.Contains(known, name) {
			return nil, cli.Usagef("unknown row %q; use %s", name, strings.Join(known, ", "))
		}
	}
	return rows, nil
}

// groupRows divides rows into groups that can share a cluster, because they replicate through the
// same listener.
func groupRows(rows []trafficRow, nodes int) [][]trafficRow {
	var plain, secure []trafficRow
	for _, row := range rows {
		if row.replicatesOverTLS(nodes) {
			secure = append(secure, row)
		} else {
			plain = append(plain, row)
		}
	}
	isEmpty := func(group []trafficRow) bool { return len(group) == 0 }
	return slices.DeleteFunc([][]trafficRow{secure, plain}, isEmpty)
}

func (row trafficRow) replicatesOverTLS(nodes int) bool { return row.tls && nodes > 1 }

func (row trafficRow) topic() topic { return topic{"traffic-" + row.name, row.partitions} }

// filesNeeded returns the open file limit below which the row measures that limit.
func (row trafficRow) filesNeeded() uint64 { return filesPerPartition * uint64(row.partitions) }

// cipherPasses returns how often the nodes together must seal and open each stored byte.
func (row trafficRow) cipherPasses(nodes int) (seals, opens int) {
	if !row.tls {
		return 0, 0
	}
	if row.clients != consumerOnly {
		seals = nodes - 1 // the leader, for each follower
		opens = nodes     // the leader and each follower
	}
	if row.clients != producerOnly {
		seals++
	}
	return seals, opens
}

func (row trafficRow) compression() kgo.CompressionCodec {
	switch row.codec {
	case batch.Gzip:
		return kgo.GzipCompression()
	case batch.Snappy:
		return kgo.SnappyCompression()
	case batch.LZ4:
		return kgo.Lz4Compression()
	case batch.Zstd:
		return kgo.ZstdCompression()
	}
	return kgo.NoCompression()
}
