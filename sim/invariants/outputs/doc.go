// Package outputs checks that nothing leaves a simulated node before the record that it depends on
// is committed. It needs no fault, and fails the run at the first early message.
//
// It sees none of the broker's waits. It compares two things that it observes from outside:
//
//	a leader appends a batch --> pending --high watermark and flush--> committed     (ledger.go)
//	                                |                                      |
//	a node sends a message ----> what does it reveal? ----> which records say so?    (table.go)
//
// A message is early if a pending record says what the message reveals, and no committed record did
// so while its request was in the node. The controller's pending record is its proposed metadata
// image. Some messages never reach the network, such as a marker for a local partition. They are
// checked through the record that they cause.
//
// To check another API, add a row to the table. Only responses without any error code are checked.
package outputs
