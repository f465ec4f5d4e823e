// Package swarm runs long random sequences of weighted actions in a rapid property.
//
// Each case disables about half of the optional actions, so that the others reach deep states
// (Groce et al., Swarm Testing). Steps have their own seeds, so a failing case shrinks by losing
// steps while the remaining ones make the same choices.
package swarm
