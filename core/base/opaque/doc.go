// Package opaque keeps generic containers out of the packages that do not use them.
//
// Go compiles all methods of an instantiated generic type in every package that can reach the type,
// even through unexported fields or the signatures of unexported methods. A *order.Map in a broker
// component would be compiled about 30 times. A field of an interface type hides the generic type
// from those packages, at the cost of an indirect call.
package opaque
