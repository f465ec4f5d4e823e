package budget

import "testing"

// fill adds entries of one new owner until it is rejected, and returns their size.
func fill(a *Account) (held int64) {
	const entry = 100
	for a.Admits(Claim{Owner: "leak", HeldBytes: held, Bytes: entry}) {
		a.Add(entry)
		held += entry
	}
	return held
}

func TestTheLargestConsumerIsRejectedFirst(t *testing.T) {
	b := &Budget{LimitBytes: 810_000}
	producers := b.Open(Producers)
	groups := b.Open(Groups)
	if held := fill(&producers); held != 640_000 {
		t.Errorf("one owner holds %d bytes, want 8/9 of 8/9 of the limit", held)
	}
	if !producers.Fits(Claim{Bytes: 50_000}) {
		t.Error("one owner locks out the others")
	}
	for fill(&producers) > 0 {
	}
	if !groups.Fits(Claim{Bytes: 50_000}) {
		t.Error("one kind locks out the others")
	}
}

func TestAdmittedStateStaysWithinTheLimit(t *testing.T) {
	b := &Budget{LimitBytes: 1 << 20}
	var total int64
	for range 10 {
		for kind := range Kinds {
			account := b.Open(kind)
			total += fill(&account)
		}
	}
	if total > b.LimitBytes || b.Rejections(Groups) != 10 {
		t.Errorf("%d bytes, %d rejections", total, b.Rejections(Groups))
	}
}

func TestACacheLeavesMostMemory(t *testing.T) {
	b := &Budget{LimitBytes: 1 << 20}
	sessions := b.Open(FetchSessions)
	for fill(&sessions) > 0 {
	}
	if used := b.Used(FetchSessions); used == 0 || used > b.LimitBytes/4 {
		t.Errorf("the cache holds %d bytes", used)
	}
}

func TestClosingReturnsRecoveredState(t *testing.T) {
	b := &Budget{LimitBytes: 1000}
	recovered := b.Open(Groups)
	other := b.Open(Groups)
	recovered.Add(5000)
	if other.Fits(Claim{Bytes: 1}) {
		t.Error("state is admitted above the limit")
	}
	recovered.Close()
	recovered.Add(5000)
	if !other.Fits(Claim{Bytes: 500}) || b.Used(Groups) != 0 {
		t.Errorf("%d bytes are left", b.Used(Groups))
	}
}

func TestSegmentsLeaveHalfOfTheLimit(t *testing.T) {
	b := &Budget{LimitBytes: 1_620_000}
	segments := b.Open(Segments)
	if held := fill(&segments); held != 720_000 {
		t.Errorf("one owner holds %d bytes, want 8/9 of half of the limit", held)
	}
	segments.Add(b.LimitBytes)
	producers := b.Open(Producers)
	if held := fill(&producers); held != 640_000 {
		t.Errorf("recovered segments leave %d bytes for one owner of producers", held)
	}
}

func TestScrapeLeavesCapacityForOtherOwners(t *testing.T) {
	b := &Budget{LimitBytes: 1_620_000}
	leaked, other, scrape := b.Open(Groups), b.Open(Groups), b.Open(Metrics)
	fill(&leaked)
	scrape.Set(b.LimitBytes / 2)
	if held := fill(&other); held < b.LimitBytes/32 {
		t.Errorf("the series of leaked groups leave %d bytes for other groups", held)
	}
}
