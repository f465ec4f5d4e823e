package mutate

import (
	"fmt"
	"go/token"
)

// Kind is a type of mutation.
type Kind string

// The kinds, each with one example.
const (
	Negate       Kind = "negate-condition" // if a      ->  if !(a)
	DropGuard    Kind = "drop-condition"   // a && b    ->  a
	ShiftBound   Kind = "shift-bound"      // a < b     ->  a <= b
	DropCall     Kind = "drop-call"        // f(); g()  ->  g()
	SwapNext     Kind = "swap-neighbours"  // f(); g()  ->  g(); f()
	IgnoreError  Kind = "ignore-error"     // return err  ->  return nil
	LeaveEarly   Kind = "leave-early"      // f(); g()  ->  f(); return; g()
	KeepOld      Kind = "keep-old-value"   // a.b = c   ->  nothing
	SwapSameType Kind = "swap-arguments"   // f(a, b)   ->  f(b, a)
	WrongValue   Kind = "wrong-variable"   // a < x.b   ->  a < x.c
)

// Kinds returns all kinds, in the order in which a sample draws from them.
func Kinds() []Kind {
	return []Kind{Negate, DropGuard, ShiftBound, DropCall, SwapNext, IgnoreError, LeaveEarly,
		KeepOld, SwapSameType, WrongValue}
}

// Mutation replaces the bytes [From, To) of a file with Text.
type Mutation struct {
	Kind Kind
	// Package is the import path, File the path relative to the module root, and Function the
	// enclosing function or method.
	Package, File, Function string
	// At is the position of the changed code. FunctionFrom and FunctionTo delimit the enclosing
	// function.
	At, FunctionFrom, FunctionTo token.Position
	From, To                     int
	Text                         string
}

// Apply returns the mutated source.
func (m *Mutation) Apply(source []byte) []byte {
	mutated := make([]byte, 0, len(source)+len(m.Text))
	mutated = append(mutated, source[:m.From]...)
	mutated = append(mutated, m.Text...)
	return append(mutated, source[m.To:]...)
}

// String returns the mutation's location and kind.
func (m *Mutation) String() string {
	return fmt.Sprintf("%s:%d: %s in %s", m.File, m.At.Line, m.Kind, m.Function)
}
