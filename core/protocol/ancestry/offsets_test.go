package ancestry

import "testing"

// The expected partitions come from Java's String.hashCode and Kafka's Utils.abs.
func TestLossesOfAGroup(t *testing.T) {
	sent := Offsets{Partitions: 50}
	for p := range int32(50) {
		sent.Losses = append(sent.Losses, Loss{Partition: p, End: 1})
	}
	offsets, err := decodeOffsets(sent.Encode())
	if err != nil {
		t.Fatal(err)
	}
	for group, want := range map[string]int32{
		"g": 3, "orders": 31, "\U0001F600": 49, "polygenelubricants": 0,
	} {
		if got := offsets.LossesOf(group); len(got) != 1 || got[0].Partition != want {
			t.Errorf("group %q has the losses %v, want that of partition %d", group, got, want)
		}
	}
}
