// Package faultspec is the vocabulary of scripted faults: their kinds, targets and triggers, and
// their text form. Package apprun applies them to real clients, and lab/player to scenarios.
package faultspec
