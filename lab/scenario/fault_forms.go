package scenario

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"odradek/core/base/lexer"
	"odradek/sim/faultspec"
)

func faultStatements() []*Form {
	machines := Field{Name: "target", Type: targetType(anyMachine), Repeated: true, commas: true}
	nodes := Field{Name: "target", Type: targetType(nodesOnly), Repeated: true, commas: true}
	forms := slices.Concat(processFaults(machines, nodes), networkFaults(machines), diskFaults(nodes))
	for _, form := range forms {
		form.timed = true
		form.parse = (*parser).parseFault
	}
	machines.Optional = true
	return append(forms, randomFaults(nodes), &Form{
		Name: "heal", Example: "heal",
		Summary: "Ends the faults of the targets, or all faults and all hold and drop rules. " +
			"Processes restart or resume. It takes no time, so follow it with wait.",
		Args: []Field{machines},
		Options: []Field{{Name: "between", Type: machines.Type, Repeated: true,
			Summary: "restore only the links between two targets"}},
		Check: checkHeal,
	})
}

func randomFaults(nodes Field) *Form {
	const kinds = "kill,power-loss,pause,isolate,cut,stall"
	period := Duration(10*time.Millisecond, TimeMax)
	return &Form{
		Name: "random-faults", Example: "random-faults 30s kinds=kill,isolate",
		Summary: "Lets time pass while it injects faults, and heals them all by its end. A seed gives " +
			"the same faults at the same times, whatever the settings and the variant.",
		Args: []Field{{Name: "duration", Type: period}},
		Options: []Field{
			{Name: "kinds", Type: OneOf(strings.Split(kinds, ",")...), Repeated: true, Default: kinds,
				Summary: "the faults to choose from"},
			{Name: "on", Type: nodes.Type, Repeated: true, Default: "nodes",
				Summary: "the nodes to choose from"},
			{Name: "every", Type: period, Default: "5s", Summary: "the mean time between two faults"},
			{Name: "lasting", Type: period, Default: "5s", Summary: "the longest duration of a fault"},
			{Name: "at-once", Type: Integer(1, BrokersMax), Default: "1",
				Summary: "the most faults in effect; a further one waits"},
		},
	}
}

func processFaults(machines, nodes Field) []*Form {
	return []*Form{{
		Name: "kill", Example: "kill leader:orders-0 for 5s", Args: []Field{machines},
		Summary: "Ends a process as kill -9 does. Its connections close, and the page cache survives.",
	}, {
		Name: "power-loss", Example: "power-loss brokers", Args: []Field{nodes},
		Summary: "Switches a machine off. Its peers notice only through their timeouts.",
		Options: []Field{{Name: "unsynced", Type: OneOf("lost", "kept"), Default: "lost",
			Overridable: true,
			Summary:     "the fate of writes that are neither synced nor written back (see disk)"}},
	}, {
		Name: "stop", Example: "stop broker-1", Args: []Field{nodes},
		Summary: "Shuts a node down cleanly. Unless it is deferred, it waits for the exit.",
	}, {
		Name: "restart", Example: "restart broker-1", Args: []Field{machines}, Check: checkInstant,
		Summary: "Starts a process. A running node is first stopped, and a running client killed.",
	}, {
		Name: "pause", Example: "pause controller for 10s", Args: []Field{machines},
		Summary: "Freezes a process, as SIGSTOP or a long garbage collection does.",
	}}
}

func networkFaults(machines Field) []*Form {
	return []*Form{{
		Name: "isolate", Example: "isolate leader:orders-0 for 15s", Args: []Field{machines},
		Summary: "Separates the targets from all other nodes. They still reach each other, " +
			"and clients still reach an isolated node.",
		Options: []Field{{Name: "clients", Type: Boolean, Default: "false",
			Summary: "separate them from the other clients too"}},
	}, {
		Name: "cut", Example: "cut broker-1 broker-2 one-way=true",
		Summary: "Blocks the links between two targets. Data on the connections that survive arrives " +
			"when the cut ends.",
		Args: []Field{{Name: "target", Type: machines.Type}, {Name: "peer", Type: machines.Type}},
		Options: []Field{{Name: "one-way", Type: Boolean, Default: "false",
			Summary: "block only the data from TARGET to PEER; no new connection opens either way"}},
	}, {
		Name: "disconnect", Example: "disconnect alice after produce", Args: []Field{machines},
		Summary: "Resets the target's client connections or, with before or after, only that request's.",
	}, {
		Name: "delay", Example: "delay alice before produce for 2s", Args: []Field{machines},
		Summary: "Holds the request or response that before or after selects.",
	}}
}

func diskFaults(nodes Field) []*Form {
	return []*Form{{
		Name: "stall", Example: "stall broker-2 for 10s", Args: []Field{nodes},
		Summary: "Keeps new disk operations from completing.",
	}, {
		Name: "wipe", Example: "wipe broker-3 for 1s", Args: []Field{nodes},
		Summary: "Kills a node if it is running, and erases its disk.",
	}, {
		Name: "corrupt", Example: "corrupt broker-2 orders-0 offset=0", Check: checkInstant,
		Summary: "Flips a bit in one batch of a replica's log, on disk and in the page cache.",
		Args:    []Field{{Name: "target", Type: nodeTarget}, {Name: "partition", Type: PartitionName}},
		Options: []Field{{Name: "offset", Type: Integer(0, math.MaxInt32), Default: "0",
			Summary: "an offset in the batch"}},
	}}
}

// parseFault passes the clauses to the parser of `sim serve`, and reads the rest as fields.
func (p *parser) parseFault(s *Statement, words []lexer.Word) error {
	var clauses []string
	var fields []lexer.Word
	for i := 0; i < len(words); i++ {
		switch w := words[i]; {
		case faultspec.IsKeyword(w.Key):
			clauses = append(clauses, w.Key, w.Value)
		case w.Key == "" && faultspec.IsKeyword(w.Value) && i+1 == len(words):
			return fmt.Errorf("%s has no value", w.Value)
		case w.Key == "" && faultspec.IsKeyword(w.Value):
			i++
			clauses = append(clauses, w.Value, join(words[i:i+1]))
		default:
			fields = append(fields, w)
		}
	}
	s.Fault = &faultspec.Fault{Kind: faultspec.Kind(s.Name)}
	if err := s.Fault.ParseClauses(clauses); err != nil {
		return err
	}
	if max(s.Fault.In, s.Fault.Hold, s.Fault.For) > TimeMax {
		return ErrTooLong
	}
	return p.parseFields(s, fields)
}

func checkInstant(s *Statement, _ *Scope) error {
	if s.Fault.For > 0 {
		return errors.New(`it has no duration; remove "for"`)
	}
	return nil
}

func checkHeal(s *Statement, _ *Scope) error {
	if s.Has("between") && (s.Has("target") || len(s.List("between")) != 2) {
		return errors.New("expected either targets or between=A,B")
	}
	return nil
}
