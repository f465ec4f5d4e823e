package fetch

import "testing"

// A fetch can expire while it reads, and then find that it awaits a download. It must not wait.
func TestNothingPostponesAnExpiredPoll(t *testing.T) {
	p := longPoll{deadline: 10}
	p.extend(20)
	p.shorten(30)
	if p.deadline != 20 {
		t.Errorf("the deadline is %d, want 20", p.deadline)
	}
	p.expire()
	p.extend(40)
	p.shorten(30)
	if p.deadline != expired {
		t.Errorf("an expired poll has the deadline %d", p.deadline)
	}
}
