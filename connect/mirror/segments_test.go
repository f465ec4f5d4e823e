package mirror

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	_ "odradek/dev/testkit/suite/fixedseed"
)

// mirroredLogs lists both offsets of every copied record.
type mirroredLogs struct{ source, target []int64 }

// repeats returns how many records a consumer reads again, which is negative if it skips some.
func repeats(from, to []int64, offset, translated int64) int64 {
	read, _ := slices.BinarySearch(from, offset)
	resumed, _ := slices.BinarySearch(to, translated)
	return int64(read - resumed)
}

func (l *mirroredLogs) add(run mapSegment) {
	for i := range run.End - run.Start {
		l.source, l.target = append(l.source, run.Start+i), append(l.target, run.TargetStart+i)
	}
}

func TestTranslationNeverSkipsAndRepeatsLittle(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var l mirroredLogs
		var writer, reader segmentMap
		var run mapSegment
		small := rapid.Int64Range(0, 12)
		limit, lossy := small.Draw(t, "limit"), rapid.Bool().Draw(t, "lossy")
		for range rapid.IntRange(1, 100).Draw(t, "runs") {
			run = runSegment(run.End+small.Draw(t, "source gap"), run.TargetEnd+small.Draw(t, "target gap"),
				small.Draw(t, "count"))
			l.add(run)
			writer.append(run, limit)
			if lossy && len(writer.segments) > 1 && rapid.Bool().Draw(t, "merge") {
				writer.mergeCheapest()
			}
			writer.takeChanges(func(start int64, s *mapSegment) {
				if !lossy || rapid.Bool().Draw(t, "written") {
					reader.apply(start, s)
				}
			})
			if lossy && rapid.Bool().Draw(t, "restart") {
				writer = segmentMap{segments: slices.Clone(reader.segments)}
			}
		}
		for offset := range max(run.End, run.TargetEnd) + 2 {
			down := repeats(l.source, l.target, offset, reader.downstream(offset))
			up := repeats(l.target, l.source, offset, reader.upstream(offset))
			if min(down, up) < 0 || !lossy && max(down, up) > limit {
				t.Fatalf("offset %d repeats %d downstream and %d upstream", offset, down, up)
			}
			if reader.downstream(offset) > run.TargetEnd || reader.upstream(offset) > run.End {
				t.Fatalf("offset %d is translated past records that are still to be copied", offset)
			}
		}
	})
}

func TestFullMapRepeatsASmallShareOfTheLag(t *testing.T) {
	const records = 300_000
	var l mirroredLogs
	var writer, reader segmentMap
	for i := range int64(records) { // the worst case: a transaction marker after every record
		l.add(runSegment(i, 2*i, 1))
		writer.append(runSegment(i, 2*i, 1), 100)
		writer.takeChanges(reader.apply)
	}
	if len(reader.segments) != segmentsMax {
		t.Errorf("%d segments, want %d", len(reader.segments), segmentsMax)
	}
	for offset := range int64(records) {
		n := repeats(l.source, l.target, offset, reader.downstream(offset))
		if lag := records - offset; n < 0 || n > max(100, lag/50) {
			t.Fatalf("a consumer with a lag of %d repeats %d records", lag, n)
		}
	}
}

func TestRewindReplacesLaterSegments(t *testing.T) {
	var writer, reader segmentMap
	for _, run := range []mapSegment{
		runSegment(0, 0, 10), runSegment(10, 11, 10), runSegment(20, 22, 10), runSegment(15, 40, 2),
	} {
		writer.append(run, 0)
		writer.takeChanges(reader.apply)
	}
	for source, want := range map[int64]int64{5: 5, 12: 10, 16: 41, 25: 42} {
		if got := reader.downstream(source); got != want {
			t.Errorf("Downstream(%d) = %d, want %d", source, got, want)
		}
	}
}
