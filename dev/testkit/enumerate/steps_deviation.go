package enumerate

import "odradek/core/env"

// Deviation is something that can happen at a step.
type Deviation struct {
	Name    string
	Applies func(Step) bool
	Inject  func(Step) Outcome
}

// Outcome is the effect of a deviation on its step.
type Outcome struct {
	// Err fails the step.
	Err error
	// Until holds a step that can block until it returns true.
	Until func() bool
}

// Errors returns the failures that package env allows.
func Errors() []Deviation {
	return []Deviation{
		{
			Name:    "I/O error",
			Applies: func(s Step) bool { return !s.Is(Wait, Request, Response) },
			Inject: func(s Step) Outcome {
				s.Process.HadIOError = true
				return Outcome{Err: env.ErrIO}
			},
		},
		runOut("the disk is full", env.ErrNoSpace, Create, MakeDir, Write, Allocate, Through),
		runOut("no descriptors are left", env.ErrNoDescriptors, Create, Open, List),
		{
			Name:    "lost",
			Applies: func(s Step) bool { return s.Is(Request, Response) },
			Inject:  func(Step) Outcome { return Outcome{Err: env.ErrUnavailable} },
		},
	}
}

func runOut(name string, err error, verbs ...Verb) Deviation {
	return Deviation{
		Name:    name,
		Applies: func(s Step) bool { return s.Is(verbs...) },
		Inject: func(s Step) Outcome {
			p := s.Process
			p.shortage = shortage{err, verbs, p.Loop.Now().Plus(p.Injector.Duration)}
			return Outcome{Err: err}
		},
	}
}

// Crash calls crash before a step. It skips steps that only read, because a crash at the next step
// leaves the same state.
func Crash(name string, crash func(Step)) Deviation {
	return Deviation{
		Name:    name,
		Applies: func(s Step) bool { return !s.Is(Open, List, Read) },
		Inject: func(s Step) Outcome {
			crash(s)
			return Outcome{}
		},
	}
}

// Overtake starts another request at a step that blocks, and holds the step until that is done.
func Overtake(name string, allowed func() bool, start func() (done func() bool)) Deviation {
	return Deviation{
		Name: "overtaken by " + name,
		Applies: func(s Step) bool {
			return s.Is(Read, Sync, SyncDir, Through, Request, Response, Wait) && allowed()
		},
		Inject: func(Step) Outcome { return Outcome{Until: start()} },
	}
}
