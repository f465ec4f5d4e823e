package manifest

import "testing"

func FuzzStamp(f *testing.F) {
	f.Add("task", int64(7), uint32(3))
	f.Add("task"+stampSeparator+"AAAA", int64(0), uint32(0))
	f.Fuzz(func(t *testing.T, metadata string, end int64, deployment uint32) {
		own, foreign := CutStamp(metadata)
		foreign.Facts()
		foreign.End("changelog", ID{1}) // must not panic
		stamp := Stamp{}.WithEnd("changelog", ID{1}, end).WithInput(ID{2}, end).
			WithDeployment(ID{3}, int64(deployment), "hash").WithFacts([]byte(metadata))
		rest, got := CutStamp(own + stamp.String())
		if rest != own {
			t.Errorf("the task's metadata %q became %q", own, rest)
		}
		if got.Position() != end || string(got.Facts()) != metadata {
			t.Errorf("the position is %d, and the facts are %q", got.Position(), got.Facts())
		}
		if gotEnd, sameID := got.End("changelog", ID{1}); gotEnd != end || !sameID {
			t.Errorf("the end is %d, same ID %v", gotEnd, sameID)
		}
		if _, sameID := got.End("changelog", ID{9}); sameID {
			t.Error("a recreated changelog has the same ID")
		}
		if found, recreated := got.Input(ID{9}); !found || !recreated {
			t.Errorf("a recreated input: found %v, recreated %v", found, recreated)
		}
		if n, other := got.Deployment(ID{3}, "hash"); n != int64(deployment) || other {
			t.Errorf("the deployment is %d, other hash %v", n, other)
		}
		if n, _ := got.Deployment(ID{9}, "hash"); n != -1 {
			t.Errorf("the deployment in another log is %d", n)
		}
	})
}

func TestWatermarkBelongsToItsOffset(t *testing.T) {
	s := Stamp{}.WithInput(ID{1}, 7).WithWatermark(500)
	if kept, rewound := s.Watermark(7), s.Watermark(0); kept != 500 || rewound != -1 {
		t.Errorf("the watermark is %d, and %d after a rewind; want 500 and -1", kept, rewound)
	}
}
