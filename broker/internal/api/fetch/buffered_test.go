package fetch

import "testing"

func TestCheckedRecordsStayWithinTheLimitsOfTheResponseAndTheShard(t *testing.T) {
	h := &Handler{checkedAllowance: 150}
	newBuffer := func() *checkedBuffer {
		return &checkedBuffer{leg: &fetchLeg{handler: h, checkedBytesMax: 100}}
	}
	first, second := newBuffer(), newBuffer()
	a := append(first.reserve(1), 'a')
	b := append(first.reserve(99), 'b')
	if string(a) != "a" || string(b) != "b" || cap(b) != 99 {
		t.Errorf("the reserved slices are %q and %q, with a capacity of %d", a, b, cap(b))
	}
	if first.reserve(1) != nil {
		t.Error("a response exceeds its limit")
	}
	if second.reserve(51) != nil {
		t.Error("concurrent reads exceed the shard's allowance")
	}
	first.release()
	if second.reserve(51) == nil {
		t.Error("the allowance is not returned")
	}
}
