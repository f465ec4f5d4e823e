package partitions

import (
	"fmt"

	"odradek/core/log"
	"odradek/core/stats"
)

// AddMetrics adds the progress of the scrub and the rebuilt files to a metrics snapshot.
func (s *Scrubber) AddMetrics(into *stats.Snapshot) {
	into.Add(s.bytes, "odradek_scrub_read_bytes_total")
	shard := fmt.Sprint(s.Index())
	into.Add(s.passes, "odradek_scrub_passes_total", "shard", shard)
	into.Add(int64(s.at.Completed)/1000, "odradek_scrub_completed_timestamp_seconds",
		"shard", shard)
	const rebuilt = "odradek_files_rebuilt_total"
	r := s.rebuilt()
	into.Add(r.Segments, rebuilt, "kind", "segment")
	into.Add(r.OffsetIndexes, rebuilt, "kind", "offset_index")
	into.Add(r.TimeIndexes, rebuilt, "kind", "time_index")
	into.Add(r.TransactionIndexes, rebuilt, "kind", "transaction_index")
	into.Add(r.Snapshots, rebuilt, "kind", "producer_snapshot")
	into.Add(r.LeaderEpochs, rebuilt, "kind", "leader_epochs")
	into.Add(r.PartitionMetadata, rebuilt, "kind", "partition_metadata")
	into.Add(s.journalFiles, rebuilt, "kind", "journal")
}

// rebuilt adds up the counts of the shard's log directories.
func (s *Scrubber) rebuilt() (sum log.RebuiltFiles) {
	for _, d := range s.store.All {
		if d.Logs == nil {
			continue
		}
		r := d.Logs.Rebuilt()
		sum.Segments += r.Segments
		sum.OffsetIndexes += r.OffsetIndexes
		sum.TimeIndexes += r.TimeIndexes
		sum.TransactionIndexes += r.TransactionIndexes
		sum.Snapshots += r.Snapshots
		sum.LeaderEpochs += r.LeaderEpochs
		sum.PartitionMetadata += r.PartitionMetadata
	}
	return sum
}

// IndexesRepaired returns the number of corrupt indexes that were rebuilt.
func (s *Scrubber) IndexesRepaired() int64 {
	r := s.rebuilt()
	return r.OffsetIndexes + r.TimeIndexes + r.TransactionIndexes
}

// OtherFilesRepaired returns the number of repaired partition and journal files other than indexes.
func (s *Scrubber) OtherFilesRepaired() int64 {
	r := s.rebuilt()
	return r.Segments + r.Snapshots + r.LeaderEpochs + r.PartitionMetadata + s.journalFiles
}
