// Package statetopic is the list of the topics that hold the state of brokers, schema registries,
// connectors and stream applications. The backup, the restore, the mirror and the guards of the
// command line and the console all use it.
//
// A default name identifies such a topic. One with another name has its [Kind] in the topic config
// [Setting], which our services request with [Mark] when they create it.
package statetopic
