package event

import "time"

// scanner reads the parts of dates, times and intervals.
type scanner struct {
	rest   string
	failed bool
}

func (s *scanner) skip(c byte) bool {
	if s.rest == "" || s.rest[0] != c {
		return false
	}
	s.rest = s.rest[1:]
	return true
}

func (s *scanner) number() (n int64) {
	i := 0
	for ; i < len(s.rest) && s.rest[i]-'0' <= 9; i++ {
		n = n*10 + int64(s.rest[i]-'0')
	}
	s.rest, s.failed = s.rest[i:], s.failed || i == 0
	return n
}

// after reads a separator and a number, or returns 0 if the separator is not next.
func (s *scanner) after(separator byte) int64 {
	if !s.skip(separator) {
		return 0
	}
	return s.number()
}

// microseconds reads an optional fraction of a second.
func (s *scanner) microseconds() int64 {
	before := len(s.rest)
	n := s.after('.')
	for range len(".000000") - (before - len(s.rest)) {
		n *= 10
	}
	return n
}

// clock reads hours with optional minutes and seconds.
func (s *scanner) clock() time.Duration {
	seconds := s.number()*3600 + s.after(':')*60 + s.after(':')
	return time.Duration(seconds*1e6+s.microseconds()) * time.Microsecond
}

// zonedClock reads a time with an optional zone offset, and converts it to UTC.
func (s *scanner) zonedClock() time.Duration {
	local := s.clock()
	switch {
	case s.skip('+'):
		return local - s.clock()
	case s.skip('-'):
		return local + s.clock()
	}
	return local
}

func (s *scanner) finish() error {
	if s.failed || s.rest != "" {
		return errSyntax
	}
	return nil
}
