// Package faultspec is the vocabulary of scripted faults: their kinds, targets and triggers, and
// their text form. Package lab applies them to real clients, and package player to scenarios.
package faultspec
