package config

import "math"

// Range describes a setting's valid values, for random generators and boundary tests.
type Range struct {
	// Low and High are inclusive bounds on a number. They are integers even for a Double.
	Low, High int64
	// Or is an additional valid number, or Low if there is none.
	Or int64
	// Texts lists the valid values of a String or List item. It is empty for free text.
	Texts []string
}

// Range returns the setting's valid values.
func (d *Definition) Range() Range {
	r := Range{Low: math.MinInt64, High: math.MaxInt64, Texts: d.check.allowed}
	if bits := d.Type.bits(); bits < 64 {
		r.Low, r.High = -1<<(bits-1), 1<<(bits-1)-1
	}
	switch d.check.kind {
	case atLeast:
		r.Low = d.check.low
	case between, betweenOr:
		r.Low, r.High = d.check.low, d.check.high
	}
	r.Or = r.Low
	if d.check.kind == betweenOr {
		r.Or = d.check.or
	}
	return r
}
