// Package timer keeps a processor's timers in a store, so that they are committed, restored and
// rolled back like other state. Each timer has two entries:
//
//	| 0: 8 | id |                   ->  | clock: 8 | due: 64 |     to replace or cancel it
//	| clock: 8 | due: 64 | id |     ->  | requested time: 64 |     to fire it in order
//
// The id is the name's length as a varint, the name and the key. Times are Unix milliseconds.
package timer
