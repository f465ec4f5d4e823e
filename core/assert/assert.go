package assert

// Violation is the panic value of a failed assertion. It lets tests and the simulator distinguish
// assertions from other panics.
type Violation struct {
	// Sentence states the condition that should have held.
	Sentence string
}

// Error implements the error interface.
func (v *Violation) Error() string { //sim:unreached only a failing run gets here
	return "assertion failed: " + v.Sentence
}

// That panics with a Violation if condition is false, in production too. sentence states what must
// hold. It should be a constant, so that a passing assertion formats and allocates nothing.
func That(condition bool, sentence string) {
	if !condition { //sim:unreached only a failing run gets here
		fail(sentence)
	}
}

// Unreachable panics with a Violation. Call it in code that the program's logic rules out.
func Unreachable(sentence string) { //sim:unreached only a failing run gets here
	fail(sentence)
}

//go:noinline
func fail(sentence string) { //sim:unreached only a failing run gets here
	panic(&Violation{Sentence: sentence})
}
