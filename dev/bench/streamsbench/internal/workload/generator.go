package workload

import (
	"encoding/hex"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	wordsPerLine = 10
	vocabulary   = 100_000
	zipfExponent = 1.1

	// Nexmark generates events in groups, called epochs, of 1 person, 3 auctions and 46 bids.
	auctionsPerEpoch = 3
	bidsPerEpoch     = 46
	epochMillis      = 5 // 10,000 events per second
	activePersons    = 1000
	activeAuctions   = 100
	// Every hotInterval-th person or auction is "hot": a large share of the events refer to it.
	hotInterval = 100

	// startMillis is the time of the first event, the start of 2020.
	startMillis = 1_577_836_800_000
	// recordBytes is enough for the key and value of any generated record.
	recordBytes = 128
)

var (
	states = []string{"AZ", "CA", "ID", "OR", "WA", "WY"}
	cities = []string{"Phoenix", "Fresno", "Boise", "Salem", "Tacoma", "Casper"}
)

// generator produces an endless input that depends only on the seed.
type generator struct {
	random  *rand.Rand
	zipf    *rand.Zipf
	letters string
}

// source generates the record at the given offset.
type source func(g *generator, offset int64) *kgo.Record

// Input returns a function that generates the query's next input record.
func (q Query) Input(seed uint64) func() *kgo.Record {
	g, offset := newGenerator(seed), int64(-1)
	return func() *kgo.Record {
		offset++
		return q.source(g, offset)
	}
}

func newGenerator(seed uint64) *generator {
	random := rand.New(rand.NewPCG(seed, 0))
	letters := make([]byte, 1<<16)
	for i := range letters {
		letters[i] = 'a' + byte(random.IntN(26))
	}
	return &generator{random, rand.NewZipf(random, zipfExponent, 1, vocabulary-1), string(letters)}
}

func (g *generator) line(offset int64) *kgo.Record {
	line := make([]byte, 0, recordBytes)
	for range wordsPerLine {
		line = strconv.AppendUint(append(line, " word"...), g.zipf.Uint64(), 36)
	}
	return newRecord(nil, line[1:], offset/10)
}

// uniqueKey returns a random 64-byte key.
func (g *generator) uniqueKey(offset int64) *kgo.Record {
	r := g.random
	key := hex.AppendEncode(nil, appendNumbers(nil, r.Int64(), r.Int64(), r.Int64(), r.Int64()))
	return newRecord(key, []byte{}, offset/10)
}

func (g *generator) bid(offset int64) *kgo.Record {
	epoch := offset / bidsPerEpoch
	b := bid{
		auction: g.recentID(epoch*auctionsPerEpoch, activeAuctions, 0.5),
		bidder:  g.recentID(epoch, activePersons, 0.75),
		price:   100 + g.random.Int64N(1_000_000),
		extra:   g.text(75),
	}
	key := appendNumbers(make([]byte, 0, recordBytes), b.auction)
	value, _ := bidCodec{}.Append(key[len(key):], b) // never fails
	return newRecord(key, value, offset*epochMillis/bidsPerEpoch)
}

func (g *generator) entity(offset int64) *kgo.Record {
	epoch, position := offset/(1+auctionsPerEpoch), offset%(1+auctionsPerEpoch)
	person, e := epoch, entity{id: epoch, name: g.text(14), extra: g.text(64)}
	if position == 0 {
		place := g.random.IntN(len(states))
		e.city, e.state = cities[place], states[place]
	} else {
		e.id, e.category = epoch*auctionsPerEpoch+position-1, 10+g.random.Int64N(5)
		person = g.recentID(epoch, activePersons, 0.75)
	}
	key := appendNumbers(make([]byte, 0, recordBytes), person)
	value, _ := entityCodec{}.Append(key[len(key):], e) // never fails
	return newRecord(key, value, epoch*epochMillis)
}

// recentID picks a person or auction ID no greater than latest. With probability hot, it returns
// the newest hot ID (see hotInterval). Otherwise it picks at random among the newest IDs; active is
// the number of candidates.
func (g *generator) recentID(latest int64, active int, hot float64) int64 {
	if g.random.Float64() < hot {
		return latest / hotInterval * hotInterval
	}
	return latest - g.random.Int64N(min(int64(active), latest+1))
}

func (g *generator) text(length int) string {
	return g.letters[g.random.IntN(len(g.letters)-length):][:length]
}

func newRecord(key, value []byte, elapsedMillis int64) *kgo.Record {
	return &kgo.Record{
		Topic: InputTopic, Key: key, Value: value,
		Timestamp: time.UnixMilli(startMillis + elapsedMillis),
	}
}
