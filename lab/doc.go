// Package lab has no code. Its folders use the simulator for teaching and experiments.
//
//	scenario    parses scenario files: a cluster, its clients, faults and expectations
//	player      runs a scenario on the production broker, and narrates it
//	protocols   variants of Kafka's protocol that a scenario can select, and how to define one
//	sweep       runs a scenario over values and seeds, with confidence intervals
//	playground  the web page on which a user directs the brokers
//	course      the lessons, exercises and programming labs of `odradek learn`
//
// See docs/lab.
package lab
