// Package transactions implements `odradek transactions`: list, describe and abort transactions,
// and find hanging ones.
package transactions
