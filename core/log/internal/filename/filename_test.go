package filename

import "testing"

func TestNames(t *testing.T) {
	for name, want := range map[string]bool{
		"orders-0": true, "a-b-12": true, "orders": false, "orders-": false, "-1": false,
		"orders-01": false, "orders-x": false, "orders-1.00-delete": false, "orders--1": true,
	} {
		if _, _, ok := ParseDir(name); ok != want {
			t.Errorf("ParseDir(%q) is %v", name, ok)
		}
	}
	if base, ok := Parse("00000000000000004711.log", ".log"); !ok || base != 4711 {
		t.Errorf("Parse returned %d, %v", base, ok)
	}
	for _, name := range []string{
		"4711.log", "00000000000000004711.index", "-0000000000000000001.log",
	} {
		if _, ok := Parse(name, ".log"); ok {
			t.Errorf("%q is parsed as a segment", name)
		}
	}
}
