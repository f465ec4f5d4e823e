// Package namelist shares the lists of topic names that the members of a group subscribe to. Most
// members have the same list, so a group's memory and work depend on its distinct lists only.
//
// A list is sorted, has no duplicates and is immutable.
package namelist
