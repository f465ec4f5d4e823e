package basic

import (
	"slices"

	"odradek/cmd/conformance/internal/suite"
)

// Cases returns the cases for the clients that s has found.
func Cases(s *suite.Suite) []suite.Case {
	var all []suite.Case
	lines := suite.ExampleLines()
	for _, producer := range s.Clients {
		for _, codec := range producer.Codecs() {
			all = append(all, linesCase(producer, codec, lines))
		}
	}
	for _, producer := range s.RecordClients() {
		all = append(all, recordsCase(producer))
	}
	return slices.Concat(all, javaCases(), adminCases(), positionCases(), sessionCases())
}
