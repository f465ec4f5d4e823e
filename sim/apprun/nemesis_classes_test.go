package apprun

import "testing"

func TestClasses(t *testing.T) {
	for classes := range AllFaults + 1 {
		if got, err := ParseFaultClasses(classes.String()); err != nil || got != classes {
			t.Errorf("%v is read as %v, %v", classes, got, err)
		}
	}
	for _, text := range []string{"", "brokers", "app,", "none,app"} {
		if _, err := ParseFaultClasses(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}
