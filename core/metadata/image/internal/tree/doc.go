// Package tree is an immutable ordered map. Set and Delete return a new tree that shares all but
// about log2(n) nodes with the old one.
//
// It is a weight-balanced binary search tree, whose shape depends only on the sequence of updates.
// Sources: Adams, "Efficient sets: a balancing act" (1993), with the parameters proven by Hirai and
// Yamamoto (2011).
//
// The operations are functions, because the methods of a generic type would be compiled again in
// every package that uses a metadata image. See core/base/opaque.
package tree
