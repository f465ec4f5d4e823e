// Package labcmd is the command line of a program that tries its own variants of Kafka's protocol
// in the simulator. The program defines them with [odradek/lab/protocols], and calls [Main]:
//
//	func main() {
//		labcmd.Main(protocols.Variant{Name: "two-copies", Apply: twoCopies})
//	}
//
// It then has the commands of `odradek sim play` and `odradek sim sweep`, with the same flags,
// output and exit statuses:
//
//	go run . sweep FILE --vary variant=kafka-4,majority,two-copies
//	go run . play FILE --seed 7 --set variant=two-copies
//
// A scenario can name the program's variants wherever it can name a built-in one, and the commands
// that a sweep prints for replays name the program.
//
// See docs/lab/your-own-rule.md.
package labcmd
