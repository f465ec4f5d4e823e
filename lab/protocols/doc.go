// Package protocols defines variants of Kafka's protocol: earlier designs, alternatives, and your
// own. A scenario selects one with its variant statement or with --set variant=NAME, and the
// production broker then runs with its rules in the simulator.
//
// A [Variant] has a name, and a function that changes a [Protocol]. Package [odradek/core/variant]
// describes the rules that it can replace. Pass your variants to [odradek/cmd/labcmd.Main]:
//
//	labcmd.Main(protocols.Variant{Name: "two-copies", Apply: func(p *protocols.Protocol) {
//		protocols.WaiveISR(p)
//		p.Commit = func(progress variant.Progress) variant.Offset {
//			return protocols.FlushedBy(2, progress)
//		}
//	}})
//
// # Building on another variant
//
// With a Base, Apply starts from that variant's protocol, and can replace a rule or call it. This
// is majority, with an election that waits for the log of every live replica:
//
//	protocols.Variant{Name: "await-all", Base: "majority", Apply: func(p *protocols.Protocol) {
//		longestLog := p.Elect
//		p.Elect = func(all []variant.Candidate) variant.BrokerID {
//			for _, c := range all {
//				if c.Live && !c.Reported {
//					return variant.NoBroker
//				}
//			}
//			return longestLog(all)
//		}
//	}}
//
// A rule that no variant has set is nil, and stands for Kafka's.
//
// [All] lists the built-in variants, which are in majority.go and history.go. See
// docs/lab/your-own-rule.md.
package protocols
