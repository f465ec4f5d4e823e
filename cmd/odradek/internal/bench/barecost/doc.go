// Package barecost measures the CPU time that a codec or a cipher needs without a broker. That is
// the limit with which `odradek bench traffic` compares a broker.
//
// It calls the libraries directly, on one thread and with reused buffers. It must not use the
// decoders of core/batch, whose overhead is a part of what the benchmark measures.
package barecost
