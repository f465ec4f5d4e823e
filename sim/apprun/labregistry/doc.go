// Package labregistry is the schema registry of a simulated run, and its apprun.Codec.
//
// The registry is not under test. Its schemas are in memory instead of in the simulated cluster, so
// no fault reaches it, and it sends no Kafka request. It is separate from apprun because the
// schema formats are slow to build.
package labregistry
