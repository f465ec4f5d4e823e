package scenario

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"time"

	"odradek/core/base/lexer"
)

func clusterStatements() []*Form {
	delay := Duration(0, time.Minute)
	return []*Form{{
		Name: "version", Example: "version 1", declaration: true,
		Summary: "States the version of the language. It is optional.",
		Args:    []Field{{Name: "n", Type: Text}},
		Check:   checkVersion,
	}, {
		Name: "seed", Example: "seed 7", declaration: true,
		Summary: "Chooses the jitter, the random timeouts and the phase of the timers. The default is 1.",
		syntax:  "N", parse: (*parser).parseSeed, Check: declareOnce,
	}, {
		Name: "param", Example: "param outage=15s", declaration: true,
		Summary: "Defines values that later lines use as $NAME, and that an override can replace.",
		syntax:  "NAME=VALUE...", parse: (*parser).parseParams,
	}, {
		Name: "nodes", Example: "nodes 3 racks=a,b,c controllers=3", declaration: true,
		Summary: "Creates the brokers broker-1 to broker-N. The default is 3.",
		Args:    []Field{{Name: "n", Type: Integer(1, BrokersMax)}},
		Options: []Field{
			{Name: "racks", Type: Identifier, Repeated: true, Overridable: true,
				Summary: "assigned in turn to the brokers, and again to the controllers"},
			{Name: "controllers", Type: Integer(0, ControllersMax), Default: "0", Overridable: true,
				Summary: "dedicated controllers, numbered after the brokers (controller-4, ...); " +
					"with 0, every broker is also a voter"},
		},
		Check: declareNodes,
	}, {
		Name: "variant", Example: "variant truncate-to-hw", declaration: true,
		Summary: "Selects a variant of the protocol, or several joined by +. The default is kafka-4. " +
			"Under another, a violated invariant is part of the story, and the run continues.",
		Args:  []Field{{Name: "name", Type: Text}},
		Check: declareVariant,
	}, {
		Name: "set", Example: "set replica.lag.time.max.ms=5s", declaration: true,
		Summary:  "Changes settings of every node. Times and sizes may have units.",
		Settings: brokerSetting, Check: declareSettings,
	}, {
		Name: "disk", Example: "disk sync=20ms on=broker-2",
		Summary: "Changes disks from now on. They start with sync=1ms and writeback=30s.",
		Options: []Field{
			{Name: "sync", Type: delay, Overridable: true,
				Summary: "the time that a durable write takes, plus 2 µs for each 4 KiB"},
			{Name: "writeback", Type: Type{"DURATION|never", parseWriteback}, Overridable: true,
				Summary: "how long after a file's first unsynced write the kernel makes the whole file " +
					"durable, with its name and size; a stall postpones that"},
			{Name: "on", Type: targetType(nodesOnly), Repeated: true, Default: "nodes",
				Summary: "the nodes whose disks change"},
		},
		Check: checkDisk,
	}}
}

func parseWriteback(text string, scope *Scope) (string, error) {
	if text == "never" {
		return text, nil
	}
	return Duration(time.Millisecond, time.Hour).Parse(text, scope)
}

func checkDisk(s *Statement, _ *Scope) error {
	if !s.Has("sync") && !s.Has("writeback") {
		return errors.New("expected sync=, writeback= or both")
	}
	return nil
}

func declareOnce(s *Statement, scope *Scope) error {
	if slices.Contains(scope.declared, s.Name) {
		return errors.New("it may appear only once")
	}
	scope.declared = append(scope.declared, s.Name)
	return nil
}

func declareVariant(s *Statement, scope *Scope) (err error) {
	scope.Protocol, err = findProtocol(s.Get("name"), scope.variants)
	if err != nil || s.Line == 0 {
		return err
	}
	return declareOnce(s, scope)
}

func checkVersion(s *Statement, scope *Scope) error {
	if s.Get("n") != "1" {
		return fmt.Errorf("this release reads version 1, not %.20q", s.Get("n"))
	}
	return declareOnce(s, scope)
}

func (p *parser) parseSeed(s *Statement, words []lexer.Word) (err error) {
	p.file.Seed, err = strconv.ParseUint(join(words), 10, 64)
	if err != nil || p.file.Seed == 0 {
		return usageError(s, "%.40q is not a positive number", join(words))
	}
	return nil
}

var paramName = regexp.MustCompile(`^[A-Za-z]\w*(-[A-Za-z]\w*)*$`)

func (p *parser) parseParams(s *Statement, words []lexer.Word) error {
	const paramsMax = 100
	if len(words) == 0 {
		return usageError(s, "the parameter is missing")
	}
	for i, w := range words {
		_, exists := p.scope.params[w.Key]
		switch {
		case !paramName.MatchString(w.Key) || len(w.Key) > 40 || w.Value == "":
			return usageError(s, "unexpected %.60q", join(words[i:i+1]))
		case exists:
			return fmt.Errorf("%s is already defined", w.Key)
		case len(p.scope.params) == paramsMax:
			return fmt.Errorf("a scenario has at most %d parameters", paramsMax)
		}
		if o := p.findOverride(w.Key); o != nil {
			words[i].Value = o.value
		}
		p.scope.params[w.Key] = words[i].Value
	}
	s.Text = s.Name + " " + join(words)
	return nil
}

func declareNodes(s *Statement, scope *Scope) error {
	if err := declareOnce(s, scope); err != nil {
		return err
	}
	brokers, controllers, racks := s.Int("n"), s.Int("controllers"), s.List("racks")
	if i := slices.IndexFunc(racks, scope.isTaken); i >= 0 {
		return errTaken(racks[i])
	}
	if len(racks) > max(brokers, controllers) {
		return fmt.Errorf("there is no node for rack %s", racks[len(racks)-1])
	}
	add := func(role string, count int, n Node) {
		for i := range count {
			n.ID = int32(len(scope.Nodes) + 1)
			n.Name = fmt.Sprintf("%s-%d", role, n.ID)
			if len(racks) > 0 {
				n.Rack = racks[i%len(racks)]
			}
			scope.Nodes = append(scope.Nodes, n)
		}
	}
	add("broker", brokers, Node{Broker: true, Voter: controllers == 0})
	add("controller", controllers, Node{Voter: true})
	return nil
}

func declareSettings(s *Statement, scope *Scope) error {
	if len(s.Settings) == 0 {
		return errors.New("expected SETTING=VALUE")
	}
	scope.Settings = append(scope.Settings, s.Settings...)
	return nil
}
