package fetch

import (
	"odradek/broker/fetchsession"
	"odradek/core/kafka"
	"odradek/core/wire"
)

// fetchName identifies an entry as the client does, and links it to the fetch session.
type fetchName struct {
	topic     []byte
	id        kafka.TopicID
	partition kafka.Partition
	member    *fetchsession.Partition
}

func (n *fetchName) hasSameTopic(other *fetchName) bool {
	return n.id == other.id && string(n.topic) == string(other.topic)
}

// fetchCounts counts the partitions of a fetch.
type fetchCounts struct {
	// requested is the number of partitions in the request.
	requested int
	// expected is the result of countEntries before the last load.
	expected int
	// rejected counts the entries that failed in fetch.route, and so belong to no leg.
	rejected int
}

// countEntries returns the number of entries that listEntries would build now.
func (f *fetch) countEntries() int {
	joined := f.session.joined
	if !f.session.isLatest() || joined.Len() == 0 {
		return f.counts.requested
	}
	if !f.handler.isWide(joined.Len()) {
		return joined.Len() // an upper bound is enough
	}
	f.checkContext()
	return len(joined.Active())
}

// listEntries lists the request, or the active partitions of the session. It lists nothing if the
// session has become empty or a later fetch has taken it over.
func (f *fetch) listEntries(r runner) {
	switch {
	case f.session.incremental: // openSession has applied the request
	case f.session.joined == nil:
		f.reparse(r)
		f.listRequest(r)
	case f.state == loading:
		f.reparse(r)
		f.fillSession(r)
	}
	if f.session.isLatest() {
		f.listActive(r)
	}
}

// listRequest builds the entries of a fetch without a session.
func (f *fetch) listRequest(r runner) {
	f.growEntries(r, f.request.Entries())
	for i := range f.request.Topics {
		topic := &f.request.Topics[i]
		for j := range topic.Partitions {
			r.pace(1)
			requested := &topic.Partitions[j]
			name := fetchName{topic: topic.Name, id: topic.TopicID, partition: requested.Partition}
			if earlier := f.findEntry(&name); earlier != nil {
				earlier.overwrite(wantedOf(requested))
			} else {
				f.addEntry(name, wantedOf(requested))
			}
		}
	}
}

// deduplicatedPartitionsMax is the number of entries above which a fetch stops searching for
// duplicate partitions. Later duplicates are served twice, which is harmless.
const deduplicatedPartitionsMax = 32

// findEntry returns an earlier entry for the same partition, or nil.
func (f *fetch) findEntry(name *fetchName) *fetchEntry {
	if len(f.names) > deduplicatedPartitionsMax {
		return nil
	}
	for i := range f.names {
		known := &f.names[i]
		if known.partition == name.partition && known.hasSameTopic(name) {
			return &f.entries[i]
		}
	}
	return nil
}

// overwrite applies a later mention of the entry's partition in the same request, as Kafka does.
func (e *fetchEntry) overwrite(wanted fetchsession.Wanted) {
	e.offset = wanted.Offset
	e.currentLeaderEpoch = wanted.CurrentLeaderEpoch
	e.lastFetchedEpoch = wanted.LastFetchedEpoch
	e.bytesMax = int(wanted.BytesMax)
}

func (f *fetch) addEntry(name fetchName, wanted fetchsession.Wanted) {
	f.names = append(f.names, name)
	f.entries = append(f.entries, newEntry(wanted))
}

func newEntry(wanted fetchsession.Wanted) fetchEntry {
	return fetchEntry{
		offset:             wanted.Offset,
		currentLeaderEpoch: wanted.CurrentLeaderEpoch,
		lastFetchedEpoch:   wanted.LastFetchedEpoch,
		bytesMax:           int(wanted.BytesMax),
		logStart:           wanted.LogStartOffset,
	}
}

func wantedOf(p *wire.FetchPartition) fetchsession.Wanted {
	return fetchsession.Wanted{
		Offset:             p.FetchOffset,
		CurrentLeaderEpoch: p.CurrentLeaderEpoch,
		LastFetchedEpoch:   p.LastFetchedEpoch,
		LogStartOffset:     p.LogStartOffset,
		BytesMax:           p.MaxBytes,
	}
}

func (f *fetch) clearEntries() {
	clear(f.entries)
	clear(f.names)
	f.entries = f.entries[:0]
	f.names = f.names[:0]
	for i := range f.legs {
		f.legs[i].entries = f.legs[i].entries[:0]
	}
}
